// Serves the calls on named locks and logs the resulting changes.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "coordinator/core/locks/lock_queues.h"
#include "coordinator/server/locks/watched_owners.h"
#include "coordinator/server/state/node.h"
#include "coordinator/server/transactions/live_transactions.h"

#include "coordinator/server/locks/messages.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class Locks {
 public:
  // Beyond these, Acquire answers RESOURCE_EXHAUSTED.
  static constexpr size_t kHeldMax = 1'000'000;
  static constexpr size_t kWaitingMax = 100'000;
  static constexpr size_t kOfOneNameMax = 5'000;  // Holders plus waiters.

  Locks(Node& node, const LiveTransactions& live)
      : node_(node),
        live_(live),
        watched_(node, live),
        queues_(node.table().state().locks, node.limits().lock_lease) {}

  // ---- Calls ----
  void Acquire(AcquireLockCall& call);
  void Release(ReleaseLockCall& call);
  void Renew(RenewLeaseCall& call);
  void Check(CheckLockCall& call);
  void Watch(WatchLockCall& call);
  void List(ListLocksCall& call);

  // ---- Events ----
  // A record was applied, and changed these locks. `own`: as in LockQueues.
  void Applied(const std::vector<std::string>& names, const std::vector<LockChange>& own = {});
  // As LockQueues::TransactionOver.
  void TransactionOver(const Gtrid& gtrid, bool committed);
  // Its END was applied.
  void TransactionEnded(const Gtrid& gtrid) { watched_.Changed(gtrid); }
  // Cancels the waiting calls of `caller`. The locks that it holds are unaffected.
  void CallerGone(uint64_t caller);
  // kWatch and kOver.
  void Hear(const GroupNote& note);
  void OnLeadershipGained();
  void OnLeadershipLost(const Refusal& why);
  // After each batch of events: sends the buffered replies and proposals.
  void GoOn();

  size_t waiting() const { return queues_.waiting(); }
  std::vector<LockQueues::Wait> Waits() const { return queues_.Waits(); }
  bool HasTransactionRequests() const { return queues_.HasTransactionRequests(); }

 private:
  using Heard = std::function<void(const LockQueues::Answer&)>;

  std::optional<Refusal> WhyNot() const;
  std::optional<Refusal> WhyNotFor(const LockOwner& owner) const;
  LockQueues::Call Await(Heard heard);
  // As Await, for a call that CallerGone can cancel.
  LockQueues::Call AwaitFor(uint64_t caller, const std::string& name, Heard heard);
  // Handles the call again after confirming leadership. A deposed leader does not know of newer
  // grants, and cannot extend any lock.
  template <typename Call>
  void Prove(const Call& call, void (Locks::*again)(Call&));
  Refusal RefusalFor(LockQueues::Result result) const;
  LockView ViewOf(const std::string& name) const;

  Node& node_;
  const LiveTransactions& live_;
  WatchedOwners watched_;
  LockQueues queues_;
  LockQueues::Call last_call_ = 0;
  std::unordered_map<LockQueues::Call, Heard> waiting_;
  // The lock that each call waits for, by caller.
  std::map<std::pair<uint64_t, LockQueues::Call>, std::string> cancellable_;
  std::optional<TimerQueue::Id> timer_;
  Refusal lost_;  // Why leadership was lost.
};

}  // namespace assent::coordinator
