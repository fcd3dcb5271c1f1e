// A prepared branch that an agent found absent, with no evidence of how it ended. Another agent of
// the resource may have finished it (docs/internals/protocols.md 10.2).
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "coordinator/core/types.h"

namespace assent::coordinator {

// Whether an agent's report is such an absence. Every other hazard is final.
bool IsUnexplainedAbsence(link::BranchState state, std::string_view detail);
// The detail for the HEUR record, which tells later leaders which agent reported the absence.
std::string WithReporter(const std::string& detail, const std::string& agent);
// The agent named by WithReporter. Empty: only an operator may forget this record.
std::string ReporterOf(BranchEnd end, std::string_view detail);

class Absence {
 public:
  enum class Verdict { kWait, kFinished, kHazard };

  explicit Absence(bool commit) : commit_(commit) {}

  // The agent found the branch absent, so no later claim of that agent counts.
  void Reported(const std::string& agent) { answered_.insert(agent); }
  // The agent may receive COMMIT after the absence was reported, so its WILL proves nothing.
  void NoteLateCommit(const std::string& agent) { late_commit_agents_.insert(agent); }
  // `state`: as in link::Claim, or kCommitting for WILL alone.
  // Only an agent's first answer counts in favor of the decision.
  void Claimed(const std::string& agent, link::BranchState state);
  // An agent reported a different heuristic outcome for the branch.
  void Contradicted() { contradicted_ = true; }

  // `awaited`: the agents whose answers the leader still waits for.
  Verdict Judge(const std::set<std::string>& awaited) const;
  // Whether a recorded hazard may be withdrawn. This requires stronger evidence than WILL, and an
  // answer from every awaited agent.
  bool IsRefuted(const std::set<std::string>& awaited) const;
  bool ShouldAsk(const std::string& agent) const;

  bool commits() const { return commit_; }
  link::BranchState decided() const {
    return commit_ ? link::BranchState::kCommitted : link::BranchState::kRolledBack;
  }
  // The agent that executed the decision; empty if no agent has claimed that.
  const std::string& finisher() const { return finisher_; }

 private:
  bool commit_;
  bool contradicted_ = false;
  bool confirmed_ = false;
  std::string finisher_;
  std::set<std::string> late_commit_agents_;
  std::set<std::string> answered_;
};

}  // namespace assent::coordinator
