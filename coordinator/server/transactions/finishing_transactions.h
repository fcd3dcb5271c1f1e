// Committed transactions whose END is not yet applied, and aborted three-phase commits likewise:
// steps PhaseTwo and performs what it asks for.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "coordinator/core/phase_two.h"
#include "coordinator/core/timeline.h"
#include "coordinator/server/state/node.h"
#include "coordinator/server/transactions/commit_waiter.h"
#include "coordinator/server/transactions/end_batch.h"

#include <algorithm>
#include <set>

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class FinishingTransactions {
 public:
  struct Transaction {
    PhaseTwo core;
    std::string label;
    // `begun`: or when this node learned of it; `decided` by an earlier leader: to the minute.
    Timeline times{};
    MonotonicTime told_since{};  // When this node began to tell the branches.
    PhaseTwoShare share;
    Duration resend{};
    // Finishing it is worth a line in the log: it was found after a start, or had to be told again.
    bool recovering = false;
    std::optional<TimerQueue::Id> grace_timer;
    std::optional<TimerQueue::Id> resend_timer;
    std::optional<TimerQueue::Id> apply_timer;
    std::optional<TimerQueue::Id> heuristic_timer;  // One, however many reports were refused.
    // Of a three-phase commit: no record says its outcome yet, and END waits for that.
    bool unrecorded = false;
    bool end_due = false;
    std::vector<CommitWaiter> waiters;
    // By number of the branch. May be shorter.
    std::vector<BranchHolder> holders;
    std::optional<TransactionTrace> trace{};
    std::vector<BranchView> readers{};  // Of one that is traced: branches that only read.
  };
  // What the leader that decided it knows beside the decision.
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

  // No effect if it is here already. Without `origin` it was found on record.
  void Begin(const DecisionTable::Unfinished& entry, std::optional<Origin> origin);
  // What the voters of a three-phase commit have decided. Unless it is on record, it is put there.
  void BeginDecided(const Decision& voters, bool commit, bool on_record,
                    std::optional<Origin> origin);
  // The outcome is on record.
  void Recorded(const Gtrid& gtrid);
  // Proposes it after `delay`, unless it is on record by then.
  void RecordIn(const Gtrid& gtrid, Duration delay);
  void Deliver(const Gtrid& gtrid, const PhaseTwoEvent& event);
  // What an agent says of a branch of a transaction that is here.
  void Report(const std::string& agent_id, const FinishReported& report);
  // Tells the agent again what it may have missed.
  void ResumeWith(const AgentRegistry::Link& link);

  // Null if it is not here.
  const Transaction* Find(const Gtrid& gtrid) const;
  const std::unordered_map<Gtrid, Transaction>& all() const { return all_; }
  CommitAnswer AnswerOf(const Transaction& transaction) const;
  std::string WaitsFor(const Transaction& transaction, const PhaseTwo::Branch& branch) const;
  // One more call of Commit, for a transaction that is here.
  void Answer(CommitCall& call);

  // END is on record: nothing is left to remember, here or at the agents.
  void Drop(const Gtrid& gtrid);
  // Proposes HEUR, and retries if the transaction is here.
  void LogHeuristic(const Heuristic& record);
  void HeuristicApplied(const Gid& gid) { unapplied_heuristics_.erase(gid); }
  bool HasUnappliedHeuristic(const Gtrid& gtrid) const {
    return std::ranges::count(unapplied_heuristics_, gtrid, &Gid::gtrid) > 0;
  }
  EndBatch& ends() { return ends_; }
  void AnswerAllWaiters();
  // This node does not lead any more.
  void Destroy();

 private:
  // ---- Timers ----
  void ApplyWaited(const Gtrid& gtrid);
  void GracePassed(const Gtrid& gtrid);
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
  // After a step: which branches have ended with it.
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
