// Runs PhaseTwo and performs its actions for committed transactions and aborted three-phase
// commits, until their END is applied.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "coordinator/core/commit/phase_two.h"
#include "coordinator/core/transactions/timeline.h"
#include "coordinator/server/state/node.h"
#include "coordinator/server/transactions/commit_waiter.h"
#include "coordinator/server/transactions/end_batch.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class FinishingTransactions {
 public:
  struct Transaction {
    PhaseTwo core;
    std::string label;
    // If inherited, `begun` is when this node learned of it and `decided` may be a minute off.
    Timeline times{};
    MonotonicTime told_since{};  // When this node began to notify the branches.
    PhaseTwoShare share;
    Duration resend{};
    // Recovered from the log or resent, so its completion is worth a log message.
    bool recovering = false;
    std::optional<TimerQueue::Id> grace_timer;
    std::optional<TimerQueue::Id> resend_timer;
    std::optional<TimerQueue::Id> apply_timer;
    std::optional<TimerQueue::Id> heuristic_timer;  // One, however many reports were refused.
    // Three-phase commit only: the outcome is not logged yet, and END waits for it.
    bool unrecorded = false;
    bool end_due = false;
    std::vector<CommitWaiter> waiters;
    // By number of the branch. May be shorter.
    std::vector<BranchHolder> holders;
    std::optional<TransactionTrace> trace{};
    std::vector<BranchView> readers{};  // Read-only branches, if traced.
  };
  // Details known only to the leader that made the decision.
  struct Origin {
    std::string label;
    Timeline times{};
    std::optional<TransactionTrace> trace{};
    std::vector<BranchView> readers{};     // As in Transaction.
    std::vector<CommitWaiter> waiters;     // For APPLIED.
    std::vector<BranchHolder> holders;     // As in Transaction.
    std::map<uint32_t, AppHeld> app_held;  // By number of the branch.
  };

  explicit FinishingTransactions(Node& node) : node_(node), ends_(node) {}

  // Ignores a known transaction. Without `origin`, it was recovered from the log.
  void Begin(const DecisionTable::Unfinished& entry, std::optional<Origin> origin);
  // Starts phase two for the decision of three-phase voters, and logs it if necessary.
  void BeginDecided(const Decision& voters, bool commit, bool on_record,
                    std::optional<Origin> origin);
  // The outcome has been logged.
  void Recorded(const Gtrid& gtrid);
  // Proposes the outcome after `delay`, unless it is logged by then.
  void RecordIn(const Gtrid& gtrid, Duration delay);
  void Deliver(const Gtrid& gtrid, const PhaseTwoEvent& event);
  // Lets agents take over the branches that were left to the application.
  void EndGrace(const Gtrid& gtrid);
  // Handles an agent's report on a branch of a finishing transaction.
  void Report(const std::string& agent_id, const FinishReported& report);
  // Resends the messages that the agent may have missed.
  void ResumeWith(const AgentRegistry::Link& link);

  // Null if it is not here.
  const Transaction* Find(const Gtrid& gtrid) const;
  const std::unordered_map<Gtrid, Transaction>& all() const { return all_; }
  // As DecisionTable::CommittedWith, for a three-phase commit whose DECIDE-C is not applied yet.
  std::optional<Gtrid> UnloggedCommitWith(const std::string& client_key,
                                          const std::string& service) const;
  CommitAnswer AnswerOf(const Transaction& transaction) const;
  std::string WaitsFor(const Transaction& transaction, const PhaseTwo::Branch& branch) const;
  // Handles a repeated Commit for a finishing transaction.
  void Answer(CommitCall& call);

  // END is logged, so this node and the agents can forget the transaction.
  void Drop(const Gtrid& gtrid);
  // Proposes HEUR, and retries if the transaction is here.
  void LogHeuristic(const Heuristic& record);
  void HeuristicApplied(const Gid& gid) { unapplied_heuristics_.erase(gid); }
  bool HasUnappliedHeuristic(const Gtrid& gtrid) const {
    return std::ranges::count(unapplied_heuristics_, gtrid, &Gid::gtrid) > 0;
  }
  const std::set<Gid>& unapplied_heuristics() const { return unapplied_heuristics_; }
  EndBatch& ends() { return ends_; }
  void AnswerAllWaiters();
  // Called when leadership is lost.
  void Destroy();

 private:
  // ---- Timers ----
  void ApplyWaited(const Gtrid& gtrid);
  void ResendDue(const Gtrid& gtrid);
  void RetryHeuristics(const Gtrid& gtrid);
  void RetryOutcome(const Gtrid& gtrid);

  void Start(Transaction& transaction, const std::vector<Heuristic>& known,
             std::optional<Origin> origin);
  void ProposeOutcome(const Transaction& transaction, bool with_next);
  void Perform(Transaction& transaction, const SendFinish& action);
  void Perform(Transaction& transaction, const AwaitApplication& action);
  void Perform(Transaction& transaction, const ProposeHeuristic& action);
  void Perform(Transaction& transaction, const ProposeEnd& action);
  void Perform(Transaction& transaction, const Applied& action);
  void Perform(Transaction& transaction, const ForgetAtAgent& action);

  void GiveTraced(Transaction& transaction);
  // Records which branches ended in the last step.
  void NoteEnds(Transaction& transaction);
  Transaction* Mine(const Gtrid& gtrid);
  AgentRegistry::Link* LinkFor(const Transaction& transaction, const Bqual& bqual);
  static bool VotedItself(const Transaction& transaction, const Bqual& bqual);
  void AnswerWaiters(Transaction& transaction);
  void CancelTimers(const Transaction& transaction);

  Node& node_;
  EndBatch ends_;
  std::set<Gid> unapplied_heuristics_;  // Proposed in this term.
  std::unordered_map<Gtrid, Transaction> all_;
};

}  // namespace assent::coordinator
