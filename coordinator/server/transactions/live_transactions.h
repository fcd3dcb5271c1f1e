// Runs the commit protocol and performs its actions for each transaction, from Begin to the
// decision.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "coordinator/core/commit/commit_protocol.h"
#include "coordinator/server/state/node.h"
#include "coordinator/server/transactions/branch_router.h"
#include "coordinator/server/transactions/client_shares.h"
#include "coordinator/server/transactions/finishing_transactions.h"
#include "coordinator/server/transactions/live_transaction.h"
#include "coordinator/server/transactions/one_phase_log.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class LiveTransactions {
 public:
  struct Hooks {
    // `end_follows`: the transaction's branches have yet to end, and an END to be applied.
    std::function<void(const Gtrid&, bool end_follows, bool committed)> decided;
    std::function<void(const Gtrid&)> app_held;  // An app-held branch was registered.
    std::function<void(const Gtrid&, const access::Permit&)> begun;
  };

  // Committed transactions move on to `finishing`.
  LiveTransactions(Node& node, FinishingTransactions& finishing, OnePhaseLog& one_phase,
                   Hooks hooks)
      : node_(node), finishing_(finishing), one_phase_(one_phase), hooks_(std::move(hooks)) {}

  bool contains(const Gtrid& gtrid) const { return all_.contains(gtrid); }
  // Whether the transaction is live and accepts work.
  bool IsActive(const Gtrid& gtrid) const;
  // Whether the transaction is live and cannot have been decided elsewhere.
  bool IsUndecided(const Gtrid& gtrid) const;
  // kNone if the transaction is not live.
  GlobalIsolation IsolationOf(const Gtrid& gtrid) const {
    const auto it = all_.find(gtrid);
    return it == all_.end() ? GlobalIsolation::kNone : it->second.isolation;
  }
  // As CommitProtocol::granted; null if the transaction is not live.
  const Ticket* Granted(const Gtrid& gtrid) const;
  const std::unordered_map<Gtrid, LiveTransaction>& all() const { return all_; }

  // ---- Calls of clients ----
  void Begin(BeginCall& call);
  // Begins the client's next transaction in advance. nullopt if refused or too many are live.
  std::optional<BeginAnswer> BeginAhead(BeginCall& call);
  // Discards an unused transaction. Ignored if it is committing, or came from Begin and has a
  // branch or a key.
  void TakeBack(const Gtrid& gtrid);
  // The transaction must be live.
  void Commit(CommitCall& call);
  void Rollback(RollbackCall& call);

  // From now on the client's death does not abort it, even while the Commit is delayed.
  void CommitCame(const Gtrid& gtrid);
  // Rolls back the client's transactions for which Commit was not called.
  void ClientVanished(uint64_t client);

  // `from`: the link to reply on, if any.
  void Deliver(const Gtrid& gtrid, const Event& event, LinkId from = 0);

  // ---- Agents ----
  // nullopt unless a live transaction forbids the agent to register this branch.
  std::optional<Refusal> WhyNotHeldBy(const AgentRegistry::Link& link,
                                      const RegisterAsked& asked) const;
  // Resends messages that the agent may have missed, and detects branches lost in its restart.
  void ResumeWith(AgentRegistry::Link& link);
  // Redirects a disconnected agent's requests about app-held branches, which any agent of the
  // resource can answer.
  void AskOthers(const std::string& agent_id);

  // ---- The log ----
  // A snapshot replaced the decision table, and may contain decisions proposed here.
  void LookIntoSnapshot();
  // An entry of `term` was applied, so proposals of older terms that are still pending never will
  // be.
  void SettleOlderThan(Term term);

  // ---- Three-phase commits and STAGE records ----
  // Resumes one begun by an earlier leader: queries its voters, or sends them the abort.
  void Resume(const DecisionTable::Begun& begun);
  void VoterReplied(const link::VoterReplied& reply);
  // The group's own answer as a voter.
  void GroupAnswered(const Gtrid& gtrid, const quorum::Answer& answer);

  // Drops all transactions without deciding them. Calls that wait for a pending decision receive
  // UNKNOWN; all others receive `why`.
  void Destroy(const Refusal& why);

 private:
  using Map = std::unordered_map<Gtrid, LiveTransaction>;

  void Perform(LiveTransaction& live, const AcknowledgeRegistration& action, LinkId from);
  void Perform(LiveTransaction& live, const RefuseRegistration& action, LinkId from);
  void Perform(LiveTransaction& live, const SendPrepare& action, LinkId from);
  void Perform(LiveTransaction& live, const ProposeCommit& action, LinkId from);
  void Perform(LiveTransaction& live, const SendAbort& action, LinkId from);
  void Perform(LiveTransaction& live, const ProposeBegin& action, LinkId from);
  void Perform(LiveTransaction& live, const ProposeAbort& action, LinkId from);
  void Perform(LiveTransaction& live, const AskVoter& action, LinkId from);
  void Perform(LiveTransaction& live, const Settle& action, LinkId from);

  BeginAnswer Make(BeginCall& call, bool ahead);
  // Records which branches voted in the last step.
  void NoteVotes(LiveTransaction& live);
  void AskGroup(LiveTransaction& live, const quorum::Request& request);
  void GroupRefused(const Gtrid& gtrid);
  void AskVoters(const Gtrid& gtrid);
  void PrepareTimedOut(const Gtrid& gtrid);
  void Retire(Map::iterator it);

  Node& node_;
  FinishingTransactions& finishing_;
  OnePhaseLog& one_phase_;
  const Hooks hooks_;
  ClientShares shares_;  // Of all_.
  Map all_;
  std::map<std::string, Gtrid> client_keys_;
  BranchRouter router_{node_};
  Term begins_in_ = 0;  // The term of all transactions except resumed ones.
};

}  // namespace assent::coordinator
