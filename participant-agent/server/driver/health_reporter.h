// Reports the problems of each resource to the coordinators, in one message.
#pragma once

#include "base/types/checkup.h"
#include "participant-agent/server/driver/branch_table.h"

namespace assent::agent {

class HealthReporter {
 public:
  HealthReporter(Journal& journal, const Clock& clock, DedupLog& log, AgentMetrics& metrics,
                 Coordinators& coordinators, Resources& resources, BranchTable& branches)
      : journal_(journal),
        clock_(clock),
        log_(log),
        metrics_(metrics),
        coordinators_(coordinators),
        resources_(resources),
        branches_(branches) {}

  using SelfCheck = std::function<std::vector<checkup::Check>()>;
  void CheckSelfWith(SelfCheck check) { check_self_ = std::move(check); }
  std::vector<checkup::Check> CheckSelf() const {
    return check_self_ ? check_self_() : std::vector<checkup::Check>();
  }

  void Tick(MonotonicTime now);
  // Reports the resource's problem if it has changed.
  void Update(const std::string& name);
  void RepeatTo(const Peer& peer);
  void SetSessionProblem(const std::string& name, const std::string& problem) {
    if (std::exchange(states_[name].sessions, problem) != problem) Update(name);
  }
  void SetOutboxProblem(const std::string& name, const std::string& problem) {
    states_[name].outbox = problem;
    Update(name);
  }
  void On(BranchesMissing& event);
  void Remove(const std::string& name) { states_.erase(name); }

 private:
  struct State {
    std::string reported;
    std::string sessions;  // From SessionMonitor.
    std::string outbox;
    size_t lost = 0;  // Commits of this agent that the database has lost.
    Gtrid last_lost;
  };

  void UpdateAll();
  bool HasStuckRollback(const Resource& resource) const;
  std::string ProblemOf(const Resource& resource, const State& state) const;

  Journal& journal_;
  const Clock& clock_;
  DedupLog& log_;
  AgentMetrics& metrics_;
  Coordinators& coordinators_;
  Resources& resources_;
  BranchTable& branches_;
  std::map<std::string, State> states_;  // By resource.
  SelfCheck check_self_;
  MonotonicTime self_check_due_;
  std::string own_problem_;  // On the agent's machine.
  bool journal_failing_ = false;
};

}  // namespace assent::agent
