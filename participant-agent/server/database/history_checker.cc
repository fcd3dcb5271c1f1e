#include "participant-agent/server/database/history_checker.h"

namespace assent::agent {

HistoryChecker::HistoryChecker(adapters::ResourceManager& manager, EventInbox& driver)
    : driver_(driver), session_(manager), tasks_(kTasksMax, [this] { Run(); }) {}

void HistoryChecker::Post(CoordinatorLink* from, history::Query query) {
  tasks_.TryPost(Task{from, std::move(query)});
}

void HistoryChecker::Run() {
  while (!tasks_.closed()) {
    Status failure;  // After one, the queued checks would each wait for the same timeout.
    for (const Task& task : tasks_.Drain()) {
      if (tasks_.closed()) return;
      history::Report report;
      if (failure.ok()) {
        auto checked = session_.With(
            [&](adapters::FinishSession& session) { return session.CheckHistory(task.query); });
        if (checked.ok()) {
          report = *std::move(checked);
        } else {
          failure = checked.status();
        }
      }
      if (!failure.ok()) report.problem = failure.ToString();
      if (task.query.group == 0 && !task.query.run.empty()) accepted_run_ = task.query.run;
      // A new group would otherwise trust a server that group 0 refuses.
      const bool new_group = task.query.group != 0 && task.query.run.empty();
      if (failure.ok() && new_group && !accepted_run_.empty() && report.now.run != accepted_run_) {
        report.problem = "group 0 has not accepted its server";
      }
      report.request = task.query.request;
      report.resource = task.query.resource;
      driver_.Post(HistoryChecked{task.from, std::move(report)});
    }
  }
}

std::optional<checkup::Check> CheckHistoryTable(adapters::ResourceManager& manager) {
  const auto report = KeptSession(manager).With(
      [](adapters::FinishSession& session) { return session.CheckHistory({.explain = true}); });
  if (!report.ok() || report->table_problem.empty()) return std::nullopt;
  return checkup::Check{.level = checkup::Level::kAdvice,
                        .name = "history table",
                        .found = report->table_problem,
                        .remedy = report->table_remedy};
}

}  // namespace assent::agent
