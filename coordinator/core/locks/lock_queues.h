// The wait queues and leases of named locks, in the leader's memory. A grant, release or expiry
// takes effect only once it is logged (named_locks.h). Clocks determine when a lease expires, never
// which owner holds a lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "coordinator/core/named_locks.h"

namespace assent::coordinator {

// Pure, and not thread-safe. Output accumulates until TakeChanges and TakeAnswers are called.
class LockQueues {
 public:
  // Identifies a call that awaits an answer. Never reused.
  using Call = uint64_t;

  enum class Result : uint8_t {
    kHeld,      // `token` is the fencing token.
    kReleased,  // The owner does not hold the lock, or no longer does.
    kTimedOut,
    kChanged,  // The state that Watch observes has changed.
    kOver,     // The transaction can no longer acquire locks.
    kShared,   // The owner holds or awaits the lock in shared mode, and requests it exclusively.
    kRefused,  // The log refused the record: nothing changed.
    kLeadershipLost,  // Only the next leader knows the result.
    kCancelled,
  };
  struct Answer {
    Call call = 0;
    Result result = Result::kHeld;
    uint64_t token = 0;

    bool operator==(const Answer&) const = default;
  };

  struct LockRequest {
    std::string name;
    LockOwner owner;
    bool shared = false;
    std::string label = {};
    bool confirms_grant = false;  // As in assent.v1.AcquireLockRequest.
  };
  struct Waiter {
    LockRequest request;
    MonotonicTime since{};
    Call number = 0;  // The first call, which uniquely identifies this wait.
  };
  // Bounds the result of Waits, which can grow as holders times waiters. Omitted waits are left to
  // timeouts.
  static constexpr size_t kWaitsMax = 5'000;

  // One transaction waits for another.
  struct Wait {
    Gtrid waiter;
    Gtrid holder;
    std::string name;
    Call number = 0;  // As in Waiter.
  };

  // `locks` must outlive this object. A client that is silent for `lease` loses its locks.
  LockQueues(const NamedLocks& locks, Duration lease) : locks_(locks), lease_(lease) {}

  // ---- Calls ----
  // Waits in arrival order, at most until `until`. A repeated request joins the first.
  void Acquire(Call call, LockRequest request, MonotonicTime until, MonotonicTime now);
  void Release(Call call, const std::string& name, const LockOwner& owner);
  // Returns false if the client has no lease, and so holds no lock.
  bool Renew(uint64_t client, MonotonicTime now);
  // Waits until StateOf(name) differs from `seen`.
  void Watch(Call call, const std::string& name, uint64_t seen, MonotonicTime until);
  // Ends a waiting Acquire or Watch. A grant in flight is released once it is applied, unless
  // another call waits for it or the owner held the lock before.
  void Cancel(Call call, const std::string& name);
  // A fingerprint of the lock's current holders; 0 if it is free.
  uint64_t StateOf(const std::string& name) const;

  // ---- Events ----
  // An applied record changed the holders of `names`. `own`: the changes that this node proposed.
  void Applied(const std::vector<LockChange>& own, const std::vector<std::string>& names,
               MonotonicTime now);
  // The log refused these changes.
  void Refused(const std::vector<LockChange>& changes, MonotonicTime now);
  // The transaction was aborted or `committed`. After a commit, END releases its locks.
  void TransactionOver(const Gtrid& gtrid, bool committed);
  void TimePassed(MonotonicTime now);
  // When to call TimePassed next.
  std::optional<MonotonicTime> Next() const;
  // This node became the leader. `is_over`: whether the transaction can no longer commit.
  void OnLeadershipGained(MonotonicTime now, const std::function<bool(const Gtrid&)>& is_over);
  void OnLeadershipLost();

  std::vector<LockChange> TakeChanges() { return std::exchange(changes_, {}); }
  std::vector<Answer> TakeAnswers() { return std::exchange(answers_, {}); }

  // ---- Views ----
  std::vector<Waiter> WaitersOf(const std::string& name) const;
  // The number of holders and waiters.
  size_t LoadOf(const std::string& name) const;
  std::vector<Wait> Waits() const;
  // Whether a live transaction has requested a lock.
  bool HasTransactionRequests() const { return !asked_by_.empty(); }
  size_t waiting() const { return due_.size(); }

 private:
  struct PendingCall {
    Call call = 0;
    MonotonicTime until{};
    // The latest time from which the caller counts its lease. max(): from the grant.
    MonotonicTime lease_from = MonotonicTime::max();
  };
  struct QueueEntry {
    Waiter waiter;
    std::vector<PendingCall>
        calls;  // Empty: all callers have given up while the grant is in flight.
    bool proposed = false;
    bool held = false;     // The owner already held the lock when the grant was proposed.
    bool overdue = false;  // A call's timeout is deferred until the record in flight is applied.
  };
  struct PendingRelease {
    LockOwner owner;
    std::vector<Call> calls;
    bool proposed = false;
  };
  struct Watcher {
    PendingCall asked;
    uint64_t seen = 0;
  };
  struct Queue {
    std::deque<QueueEntry> waiters;
    std::vector<PendingRelease> releases;
    std::vector<Watcher> watchers;
    bool busy = false;  // A record for this lock is in flight.
  };

  void ProposeChanges(const std::string& name, Queue* queue);
  void Settle(const std::string& name, Queue* queue, MonotonicTime now);
  void TimeOutCall(const std::string& name, Call call);
  void Remove(const std::string& name, Queue* queue, Call call, Result result);
  // Whether `waiter` conflicts with an earlier waiter, or with a holder that is not being released.
  bool IsBlocked(const Queue& queue, const QueueEntry& waiter) const;
  void RearmTimeouts(const QueueEntry& waiter);
  void EraseIfIdle(const std::string& name);
  void ExtendLeaseAfterGrant(uint64_t client, const std::vector<PendingCall>& calls,
                             MonotonicTime now);
  void SetLeaseExpiry(uint64_t client, MonotonicTime until);
  // Whether a record that releases all of the owner's locks is in flight.
  bool IsEnding(const LockOwner& owner) const { return ending_.contains(owner.client); }
  void ClearPendingExpiry(const LockOwner& owner);
  void AnswerCall(const PendingCall& asked, const std::string& name, Result result,
                  uint64_t token = 0);

  const NamedLocks& locks_;
  const Duration lease_;
  std::unordered_map<std::string, Queue> queues_;
  std::set<std::pair<std::pair<MonotonicTime, Call>, std::string>> due_;  // Waiting calls.
  std::unordered_map<uint64_t, MonotonicTime> leases_;                    // Lease expiry by client.
  std::set<std::pair<MonotonicTime, uint64_t>> lease_ends_;
  std::unordered_map<uint64_t, int> ending_;  // Lease expiry records in flight, by client.
  std::unordered_map<Gtrid, std::set<std::string>> asked_by_;  // Requested locks by transaction.
  std::set<Gtrid> to_end_;              // Ended transactions whose lock release the log refused.
  std::optional<MonotonicTime> retry_;  // When to propose refused changes again.
  std::set<std::string> retry_names_;
  std::vector<LockChange> changes_;
  std::vector<Answer> answers_;
};

}  // namespace assent::coordinator
