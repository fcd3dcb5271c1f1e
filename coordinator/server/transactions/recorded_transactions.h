// Answers requests about transactions that are no longer live, consistently from the log. Also
// handles agents' reports on branches that no unfinished commit lists.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "coordinator/core/recovery/advice.h"
#include "coordinator/server/state/node.h"
#include "coordinator/server/transactions/finishing_transactions.h"
#include "coordinator/server/transactions/live_transactions.h"

namespace assent::coordinator {

// Begins the detail of a hazard that the leader found itself. No agent awaits a forget for it.
inline constexpr char kListedAsPrepared[] = "listed as prepared at agent ";

Evidence::Decision DecisionStatus(const Node& node, const Gtrid& gtrid);

// Not thread-safe: the driver thread only.
class RecordedTransactions {
 public:
  RecordedTransactions(Node& node, const LiveTransactions& live, FinishingTransactions& finishing)
      : node_(node), live_(live), finishing_(finishing) {}

  // ---- Clients and operators ----
  void Commit(CommitCall& call);
  Answer<RollbackAnswer> OutcomeOf(const Gtrid& gtrid);
  void Forget(ForgetCall& call);
  void LogForget(const Gtrid& gtrid);
  void Forgotten(const Gtrid& gtrid);  // That record was applied.
  void AnswerForgetters(const Refusal& why);

  // ---- Agents ----
  Refusal WhyNoWork(const Gtrid& gtrid) const;
  void Register(AgentRegistry::Link& link, const RegisterAsked& asked);
  void Vote(AgentRegistry::Link& link, const VoteCast& vote);
  void Finished(AgentRegistry::Link& link, const FinishReported& report);
  void Inquire(AgentRegistry::Link& link, const Inquiry& inquiry);
  // The answer that an agent would receive now.
  AgentAnswer AnswerFor(const Gid& gid) const {
    return AnswerAgent(gid, node_.View(), LiveOf(gid), node_.table());
  }
  // Commits that agents have reported of a transaction whose decision is lost, with the agent.
  // Older agents give no other evidence.
  std::map<Gid, std::string> ReportedCommits(const Gtrid& gtrid) const;

 private:
  Live LiveOf(const Gid& gid) const;
  // Whether the agent may be told to commit it.
  bool MayCommit(const std::string& agent_id, const Gid& gid) const;
  void ForgetRefused(const Gtrid& gtrid);
  void ProposeForget(ForgetCall& call);
  // Logs a heuristic outcome that no unfinished commit lists. False if it is already logged.
  bool RecordStray(const Heuristic& record);

  Node& node_;
  const LiveTransactions& live_;
  FinishingTransactions& finishing_;
  std::map<Gtrid, std::vector<Reply<ForgetAnswer>>> forgetters_;
  std::map<Gtrid, std::map<Gid, std::string>> reported_commits_;
};

}  // namespace assent::coordinator
