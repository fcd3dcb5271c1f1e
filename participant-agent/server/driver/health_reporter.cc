#include "participant-agent/server/driver/health_reporter.h"

#include <utility>

#include "base/types/self_check.h"

namespace assent::agent {
namespace {

constexpr auto kSelfCheckInterval = std::chrono::seconds(5);
// A rollback that has failed for this long is reported as a problem of its resource.
constexpr auto kStuckRollbackAge = std::chrono::seconds(5);

}  // namespace

void HealthReporter::Tick(MonotonicTime now) {
  const bool failing = !journal_.Trouble().empty();
  if (std::exchange(journal_failing_, failing) != failing) UpdateAll();
  if (!check_self_ || now < self_check_due_) return;
  self_check_due_ = now + kSelfCheckInterval;
  const std::string problem = checkup::FirstProblem(check_self_());
  if (std::exchange(own_problem_, problem) != problem) UpdateAll();
}

void HealthReporter::Update(const std::string& name) {
  State& state = states_[name];
  const std::string problem = ProblemOf(resources_.At(name), state);
  if (std::exchange(state.reported, problem) != problem) coordinators_.Broadcast({name, problem});
}

void HealthReporter::RepeatTo(const Peer& peer) {
  for (const auto& [name, state] : states_) {
    if (!state.reported.empty()) coordinators_.To(peer).troubles.push_back({name, state.reported});
  }
}

void HealthReporter::On(BranchesMissing& event) {
  for (const branch::Inspection& one : event.lost) {
    LogError("committed_branch_missing",
             {{"gtrid", ToString(one.gid.gtrid)},
              {"resource", event.resource},
              {"gid", ToString(one.gid)},
              {"evidence", one.evidence},
              {"remedy",
               "the transaction committed, but this database has lost its branch: reapply the "
               "changes from the service's records or the other databases"}});
  }
  if (event.earlier) {
    LogError("earlier_commits_unproven",
             {{"resource", event.resource},
              {"remedy",
               "the oldest commit that this agent remembers is missing, so this database may have "
               "lost earlier ones: compare its recent data with the other databases"}});
  }
  metrics_.Of(event.resource).missing.Add(event.lost.size());
  if (!event.lost.empty()) {
    State& state = states_[event.resource];
    state.lost += event.lost.size();
    state.last_lost = event.lost.back().gid.gtrid;
    Update(event.resource);
  }
  if (event.unproven.empty()) return;
  const branch::Inspection& one = event.unproven.back();
  log_.Write(LogLevel::kWarning, "committed_branches_unproven", event.resource + "/unproven",
             {{"resource", event.resource},
              {"count", event.unproven.size()},
              {"last", ToString(one.gid)},
              {"evidence", one.evidence}});
}

void HealthReporter::UpdateAll() {
  for (const auto& [name, resource] : resources_.all()) Update(name);
}

bool HealthReporter::HasStuckRollback(const Resource& resource) const {
  for (const auto& [gid, live] : branches_.all()) {
    if (live.resource == &resource && !live.core.rollback_error().empty() &&
        clock_.Now() - live.since > kStuckRollbackAge) {
      return true;
    }
  }
  return false;
}

std::string HealthReporter::ProblemOf(const Resource& resource, const State& state) const {
  // During an outage, the other observations of the database are stale.
  if (std::string outage = resource.Outage(); !outage.empty()) return outage;
  std::string problems;
  const auto add = [&problems](const std::string& problem) {
    if (!problem.empty()) problems += (problems.empty() ? "" : "; also, ") + problem;
  };
  if (!journal_.Trouble().empty()) {
    add("the agent accepts no new branches: it " + journal_.Trouble());
  }
  // With a history the coordinators report the loss, until an operator clears it.
  if (state.lost > 0 && !resource.has_history()) {
    add("the database has lost commits: " + std::to_string(state.lost) +
        ", most recently of transaction " + ToString(state.last_lost) +
        "; see committed_branch_missing in the agent's log");
  }
  if (resource.full()) {
    add("the database has reached its limit of prepared branches: see assentctl in-doubt list");
  }
  if (HasStuckRollback(resource)) {
    add("an aborted branch can't be rolled back, and keeps its locks: see assentctl orphans");
  }
  if (!resource.problem().empty()) {
    add("the last check found: " + resource.problem() + "; run assentctl doctor " +
        resource.name() + " to check again and see the remedy");
  }
  add(state.outbox);
  if (!own_problem_.empty()) add("the agent is running but needs attention: " + own_problem_);
  add(state.sessions);  // Last, because it may end with a statement that the operator copies.
  return problems;
}

}  // namespace assent::agent
