#include "participant-agent/server/database/inspector.h"

#include <chrono>
#include <utility>
#include <vector>

#include "adapters/common/diagnosis.h"
#include "participant-agent/server/database/guard_keeper.h"
#include "participant-agent/server/database/history_checker.h"

namespace assent::agent {

namespace {

// Commits are blocked while the position is read.
constexpr std::chrono::milliseconds kPositionLimit{1'000};

}  // namespace

Inspector::Inspector(adapters::ResourceManager& manager, EventInbox& driver)
    : manager_(manager), driver_(driver), tasks_(kTasksMax, [this] { Run(); }) {}

void Inspector::Run() {
  while (true) {
    std::vector<Task> tasks = tasks_.Drain();
    for (Task& task : tasks) {
      if (tasks_.closed()) break;
      if (task.request) {
        Inspect(task);
      } else if (task.position) {
        TellPosition(task);
      } else if (task.make_tables) {
        MakeTables(task);
      } else {
        Examine(task);
      }
    }
    if (tasks_.closed()) return;
  }
}

void Inspector::Inspect(const Task& task) {
  driver_.Post(InspectionDone{
      .from = task.from, .request = task.id, .answer = manager_.Inspect(*task.request)});
}

void Inspector::TellPosition(const Task& task) {
  Result<std::string> position = manager_.Position(kPositionLimit);
  InspectionDone done{
      .from = task.from, .request = task.id, .answer = std::vector<branch::Inspection>()};
  if (position.ok()) {
    done.position = *std::move(position);
  } else {
    done.answer = position.status();
  }
  driver_.Post(std::move(done));
}

void Inspector::Examine(const Task& task) {
  const Result<adapters::Examination> examined = manager_.Examine();
  std::vector<checkup::Check> checks = adapters::Diagnose(examined);
  std::string identity;
  if (examined.ok() && adapters::IsFit(examined->report)) {
    if (auto check = CheckOrderGuard(manager_, /*install=*/false)) checks.push_back(*check);
    identity = examined->report.identity;
  }
  if (auto check = examined.ok() ? CheckHistoryTable(manager_) : std::nullopt)
    checks.push_back(*check);
  driver_.Post(ExaminationDone{.from = task.from,
                               .answer = {.request = task.id,
                                          .server = examined.ok() ? examined->report.server : "",
                                          .checks = std::move(checks)},
                               .tried = task.resource,
                               .identity = std::move(identity)});
}

void Inspector::MakeTables(const Task& task) {
  Result<checkup::Check> made = manager_.MakeTables();
  ExaminationDone done{.from = task.from, .answer = {.request = task.id}};
  if (made.ok()) {
    done.answer.checks.push_back(*std::move(made));
    if (auto check = CheckOrderGuard(manager_, /*install=*/true))
      done.answer.checks.push_back(*check);
    if (auto check = CheckHistoryTable(manager_)) done.answer.checks.push_back(*check);
  } else {
    done.answer.checks = adapters::Diagnose(made.status());
  }
  driver_.Post(std::move(done));
}

}  // namespace assent::agent
