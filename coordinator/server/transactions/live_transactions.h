// Runs the commit protocol and performs its actions for each transaction, from Begin to the
// decision.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "coordinator/core/commit_protocol.h"
#include "coordinator/core/timeline.h"
#include "coordinator/server/state/node.h"
#include "coordinator/server/transactions/client_shares.h"
#include "coordinator/server/transactions/commit_waiter.h"
#include "coordinator/server/transactions/finishing_transactions.h"
#include "coordinator/server/transactions/one_phase_log.h"
#include "coordinator/server/transactions/pending_aborts.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class LiveTransactions {
 public:
  // ACTIVE, PREPARING or PROPOSED.
  struct Transaction {
    std::unique_ptr<CommitProtocol> core;
    std::string label;
    Timeline times{};
    std::optional<TransactionTrace> trace{};
    MonotonicTime deadline{};
    MonotonicTime prepare_deadline{};
    std::optional<TimerQueue::Id> deadline_timer;
    std::optional<TimerQueue::Id> prepare_timer;
    std::vector<CommitWaiter> committers;
    std::vector<Reply<RollbackAnswer>> rollbackers;
    std::vector<BranchHolder> holders;  // By number of the branch.
    bool ahead = false;                 // Created by BeginAhead.
    ClientShares::Place client{};       // Null if begun under an earlier leader.
    uint64_t process = 0;               // The client id of ClientConnected; 0 if unknown.
    bool knows_deadlock = false;        // The client supports AbortCause::kDeadlock.
    GlobalIsolation isolation{};
    // ---- Of a three-phase commit or a STAGE record ----
    std::optional<TimerQueue::Id> ask_timer;
    Duration ask_again{};
    std::optional<quorum::Request> group_asked{};  // Proposed, but not yet applied.
    std::optional<Decision> to_end;                // As Settle::to_end.
  };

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
  const std::unordered_map<Gtrid, Transaction>& all() const { return all_; }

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
  using Map = std::unordered_map<Gtrid, Transaction>;

  void Perform(Transaction& live, const AcknowledgeRegistration& action, LinkId from);
  void Perform(Transaction& live, const RefuseRegistration& action, LinkId from);
  void Perform(Transaction& live, const SendPrepare& action, LinkId from);
  void Perform(Transaction& live, const ProposeCommit& action, LinkId from);
  void Perform(Transaction& live, const SendAbort& action, LinkId from);
  void Perform(Transaction& live, const ProposeBegin& action, LinkId from);
  void Perform(Transaction& live, const ProposeAbort& action, LinkId from);
  void Perform(Transaction& live, const AskVoter& action, LinkId from);
  void Perform(Transaction& live, const Settle& action, LinkId from);

  BeginAnswer Make(BeginCall& call, bool ahead);
  // Records which branches voted in the last step.
  void NoteVotes(Transaction& live);
  std::vector<BegunBranch> RegisterAtBegin(Transaction& live, const BeginCall& call);
  void NotePreparingAgents(Transaction& live, const std::vector<Ticket>& tickets);
  void TellPrepare(Transaction& live, const CommitProtocol::Branch& branch);
  AgentRegistry::Link* LinkOfHolder(const Transaction& live, const Gid& gid);
  AgentRegistry::Link* LinkFor(const Transaction& live, const CommitProtocol::Branch& branch);
  std::vector<quorum::VoterPlace> VotersOf(const Transaction& live) const;
  void AskGroup(Transaction& live, const quorum::Request& request);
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
  PendingAborts pending_aborts_;
  Term begins_in_ = 0;  // The term of all transactions except resumed ones.
};

}  // namespace assent::coordinator
