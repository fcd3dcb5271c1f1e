#include "participant-agent/server/database/branch_lookup_worker.h"

#include <utility>

#include "participant-agent/core/retry_pause.h"

namespace assent::agent {
namespace {

// Post may exceed this: each lookup belongs to a branch, and branches are bounded elsewhere.
constexpr size_t kLooksMax = 1'000;

}  // namespace

BranchLookupWorker::BranchLookupWorker(std::string resource, adapters::ResourceManager& manager,
                                       EventInbox& driver)
    : resource_(std::move(resource)),
      driver_(driver),
      session_(manager),
      tasks_(kLooksMax, [this] { Run(); }) {}

void BranchLookupWorker::Post(std::vector<Look> looks) { tasks_.Post(std::move(looks)); }

void BranchLookupWorker::CheckRole(const std::string& role) { tasks_.Post(RoleTask{.role = role}); }

void BranchLookupWorker::Run() {
  while (true) {
    std::vector<Task> tasks =
        due_.empty() ? tasks_.Drain() : tasks_.DrainUntil(due_.begin()->first);
    if (tasks_.closed()) return;
    const MonotonicTime now = std::chrono::steady_clock::now();
    for (Task& task : tasks) {
      if (auto* looks = std::get_if<std::vector<Look>>(&task)) {
        for (Look& look : *looks) {
          due_.emplace(now + BackOff(look.attempt), std::move(look));
        }
      } else {
        Perform(std::get<RoleTask>(task));
      }
    }
    LookAtDue();
  }
}

void BranchLookupWorker::LookAtDue() {
  std::vector<Look> looks;
  const MonotonicTime now = std::chrono::steady_clock::now();
  while (!due_.empty() && due_.begin()->first <= now && looks.size() < kBatchMax) {
    looks.push_back(std::move(due_.begin()->second));
    due_.erase(due_.begin());
  }
  if (!looks.empty()) Perform(std::move(looks));
}

void BranchLookupWorker::Perform(std::vector<Look> looks) {
  std::vector<adapters::AppHeldBranch> branches;
  branches.reserve(looks.size());
  for (const Look& look : looks) branches.push_back(look.branch);
  auto answers =
      session_.With([&](adapters::FinishSession& session) { return session.LookUp(branches); });
  driver_.Post(
      LooksDone{.resource = resource_, .looks = std::move(looks), .answers = std::move(answers)});
}

void BranchLookupWorker::Perform(const RoleTask& task) {
  Status status =
      session_.With([&](adapters::FinishSession& session) { return session.CheckRole(task.role); });
  driver_.Post(RoleChecked{.resource = resource_, .role = task.role, .status = std::move(status)});
}

}  // namespace assent::agent
