// Moments at which no transaction is committed in some databases and not in others: decisions wait
// until what is decided has been carried out everywhere, and until all databases have been told
// what to do then.
//
// A leader that is over holds nothing back: the log proves the lead once all databases have
// answered. Of several groups, group 0 has all of them hold their decisions back, and each says in
// its log when it began to, and that it has done so all the time.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "coordinator/server/state/node.h"
#include "coordinator/server/transactions/finishing_transactions.h"
#include "coordinator/server/transactions/live_transactions.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class CommitBarrier {
 public:
  // No Commit waits for longer.
  static constexpr std::chrono::seconds kHeldMax{2};

  struct Over {
    std::optional<Refusal> refusal;  // Why there was no such moment; nothing: there was.
    Duration held{};                 // So long no decision was made.
    size_t commits = 0;              // That waited.
  };
  struct Work {
    // Has all databases do it; `done` is to run once each has answered, on the driver thread.
    std::function<void(std::function<void()> done)> at_rest;
    std::function<void(Over)> over;  // Runs once.
  };

  // The branches that agents may be committing for an operator, with each agent's incarnation.
  using OperatorCommits = std::function<const std::map<Gid, uint64_t>&()>;
  struct Parts {
    const LiveTransactions& live;
    const FinishingTransactions& finishing;
    OperatorCommits operator_commits;
  };
  // `commit` gets each call that was held back, when its time has come.
  CommitBarrier(Node& node, const Parts& parts, std::function<void(CommitCall&)> commit)
      : node_(node),
        live_(parts.live),
        finishing_(parts.finishing),
        operator_commits_(parts.operator_commits),
        commit_(std::move(commit)) {}

  // One at a time: refuses another.
  void Begin(Work work);
  // Takes the call if it has to wait.
  bool Holds(CommitCall& call);
  // The same of what commits for an operator. It may run when this node leads no more.
  bool Holds(std::function<void()> commit);
  // After everything that may have ended a transaction.
  void GoOn();
  // What other groups say of a hold.
  void Hear(const NoteHeard& heard);
  void TimeIsUp();
  void Stop(const Refusal& why);

 private:
  enum class Step { kDraining, kAsking, kConfirming, kProving };
  struct Moment {
    uint64_t number = 0;
    Work work;
    Term term = 0;
    MonotonicTime since{};
    TimerQueue::Id timer;
    Step step = Step::kDraining;
    std::vector<CommitCall> held{};
    std::vector<std::function<void()>> held_acts{};
    // ---- In group 0
    uint32_t groups = 1;
    std::map<uint32_t, Term> holding{};  // By group: in which of its terms.
    std::set<uint32_t> confirmed{};
  };

  // No Commit that waits is to run into its transaction's deadline.
  void EndBefore(MonotonicTime deadline);
  bool IsQuiet() const;
  // Names a database with a decided branch that no agent can end now; empty: there is none.
  std::string FindUnreachable() const;
  // Names one whose agent has tried for longer than a moment lasts; empty: there is none.
  std::string FindStuck() const;
  // What a moment waits for, for people.
  std::string UnderWay() const;
  void Ask();
  void Confirm();
  void Prove();
  void Proved(uint64_t number, const Status& status);
  // ---- In the other groups
  void Hold(const HoldId& hold);
  void Release(const HoldId& hold);
  void End(std::optional<Refusal> refusal);

  Node& node_;
  const LiveTransactions& live_;
  const FinishingTransactions& finishing_;
  const OperatorCommits operator_commits_;
  const std::function<void(CommitCall&)> commit_;
  std::optional<Moment> moment_;
  uint64_t moments_ = 0;
  HoldId newest_hold_;  // That this node has heard of as the leader of another group.
};

}  // namespace assent::coordinator
