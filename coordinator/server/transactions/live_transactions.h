// Transactions from Begin to their decision: steps the protocol of each and performs what it asks
// for.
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
    bool ahead = false;                 // Begun before anybody needed it.
    ClientShares::Place client{};       // Who began it; null: an earlier leader did.
    uint64_t process = 0;               // Of the client, as in ClientCame. 0: it does not say.
    bool knows_deadlock = false;        // Its client has heard of AbortCause::kDeadlock.
    // ---- Of a three-phase commit ----
    std::optional<TimerQueue::Id> ask_timer;
    Duration ask_again{};
    std::optional<quorum::Request> group_asked{};  // Its record is on its way to the log.
    std::optional<Decision> to_end;                // As Settle::to_end.
  };

  struct Hooks {
    // `end_follows`: the transaction's branches have yet to end, and an END to be applied.
    std::function<void(const Gtrid&, bool end_follows)> decided;
    std::function<void(const Gtrid&)> app_held;  // An app-held branch was registered.
  };

  // Committed transactions move on to `finishing`.
  LiveTransactions(Node& node, FinishingTransactions& finishing, Hooks hooks)
      : node_(node), finishing_(finishing), hooks_(std::move(hooks)) {}

  bool contains(const Gtrid& gtrid) const { return all_.contains(gtrid); }
  // It is here, and takes work.
  bool IsActive(const Gtrid& gtrid) const;
  // It is here, and nothing that happens elsewhere may be its decision.
  bool IsUndecided(const Gtrid& gtrid) const;
  const std::unordered_map<Gtrid, Transaction>& all() const { return all_; }

  // ---- Calls of clients ----
  void Begin(BeginCall& call);
  // For work that is about to come. Nothing: it may not begin now, or too many are alive.
  std::optional<BeginAnswer> BeginAhead(BeginCall& call);
  // Nobody has used it. Ignored if it was not begun ahead, or is being committed.
  void TakeBack(const Gtrid& gtrid);
  // Of one that is here.
  void Commit(CommitCall& call);
  void Rollback(RollbackCall& call);

  // Its client may vanish from now on, also while the Commit is held back.
  void CommitCame(const Gtrid& gtrid);
  // What it began and has not asked to commit is rolled back.
  void ClientVanished(uint64_t client);

  // `from`: the agent that is to be answered, if any is.
  void Deliver(const Gtrid& gtrid, const Event& event, LinkId from = 0);

  // ---- Agents ----
  // Nothing: the agent may register this branch, as far as its transaction is here.
  std::optional<Refusal> WhyNotHeldBy(const AgentRegistry::Link& link,
                                      const RegisterAsked& asked) const;
  // Says again what the agent may have missed, and notices what its restart has lost.
  void ResumeWith(AgentRegistry::Link& link);
  // The agent is gone. What it was asked about app-held branches, any other agent of the resource
  // can answer.
  void AskOthers(const std::string& agent_id);

  // ---- The log ----
  // The decision table was replaced: what was proposed here may be among what it stands for.
  void LookIntoSnapshot();
  // An entry of `term` took effect: proposals of older terms that were not among those before it
  // never will.
  void SettleOlderThan(Term term);

  // ---- Three-phase commits ----
  // One that an earlier leader began: its voters are asked, or told that it is aborted.
  void Resume(const DecisionTable::Begun& begun);
  void VoterReplied(const link::VoterReplied& reply);
  // The group, as a voter.
  void GroupAnswered(const Gtrid& gtrid, const quorum::Answer& answer);

  // Ends all, without deciding anything: who waits for a decision that is under way hears UNKNOWN,
  // all others `why`.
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
  // After a step: which branches have voted with it.
  void NoteVotes(Transaction& live);
  void NoteEnd(Transaction& live, const Settle& settle);
  std::vector<BegunBranch> RegisterAtBegin(Transaction& live, const BeginCall& call);
  void NoteWhoLooked(Transaction& live, const std::vector<Ticket>& tickets);
  void TellPrepare(Transaction& live, const CommitProtocol::Branch& branch);
  AgentRegistry::Link* LinkOfHolder(const Transaction& live, const Gid& gid);
  AgentRegistry::Link* LinkFor(const Transaction& live, const CommitProtocol::Branch& branch);
  std::vector<quorum::VoterPlace> VotersOf(const Transaction& live) const;
  void AskGroup(Transaction& live, const quorum::Request& request);
  void GroupRefused(const Gtrid& gtrid);
  void AskVoters(const Gtrid& gtrid);
  void PrepareTimedOut(const Gtrid& gtrid);
  void Bury(Map::iterator it);

  Node& node_;
  FinishingTransactions& finishing_;
  const Hooks hooks_;
  ClientShares shares_;  // Of all_.
  Map all_;
  std::unordered_map<std::string, Gtrid> client_keys_;
  PendingAborts pending_aborts_;
  Term begins_in_ = 0;  // All but those that were resumed are of this term.
};

}  // namespace assent::coordinator
