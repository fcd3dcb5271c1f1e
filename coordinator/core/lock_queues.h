// Who waits for named locks, who gets them next, and whose lease has ended. Of the leader, in its
// memory: what it decides is only true once it is on record (named_locks.h). Clocks decide when to
// end a lease and never who holds a lock.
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

// Pure, and not thread-safe. What is to be done gathers in TakeChanges and TakeAnswers.
class LockQueues {
 public:
  // Of somebody who waits for an answer; never used twice.
  using Call = uint64_t;

  enum class Result : uint8_t {
    kHeld,      // `token` is the lock's.
    kReleased,  // The owner does not hold it, or no more.
    kTimeUp,
    kChanged,   // What Watch waited for.
    kOver,      // The transaction takes no locks any more.
    kShared,    // The owner has it, or waits for it, as one of several, and wants it alone.
    kRefused,   // The log did not take the record: nothing was done.
    kLeadLost,  // Only the next leader can tell.
    kCancelled,
  };
  struct Answer {
    Call call = 0;
    Result result = Result::kHeld;
    uint64_t token = 0;

    bool operator==(const Answer&) const = default;
  };

  struct Wish {
    std::string name;
    LockOwner owner;
    bool shared = false;
    std::string label = {};
    bool confirms_grant = false;  // As in assent.v1.AcquireLockRequest.
  };
  struct Waiter {
    Wish wish;
    MonotonicTime since{};
    Call number = 0;  // Of the first call, which tells this waiting from every other.
  };
  // Of what Waits tells, the rest lasts until a time-out: many may hold what many wait for.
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
  // Waits in the order of calls, until then. A repeated wish joins the first.
  void Acquire(Call call, Wish wish, MonotonicTime until, MonotonicTime now);
  void Release(Call call, const std::string& name, const LockOwner& owner);
  // False: the client has no lease, and holds nothing.
  bool Renew(uint64_t client, MonotonicTime now);
  // Waits until StateOf(name) is not `seen` any more.
  void Watch(Call call, const std::string& name, uint64_t seen, MonotonicTime until);
  // Ends a waiting Acquire or Watch. A grant in flight is released once it is applied, unless
  // another call waits for it or the owner held the lock before.
  void Cancel(Call call, const std::string& name);
  // A number for who holds it now; 0: nobody.
  uint64_t StateOf(const std::string& name) const;

  // ---- What happens ----
  // A record took effect, with which the holders of these names have changed. `own`: what of it was
  // proposed here.
  void Applied(const std::vector<LockChange>& own, const std::vector<std::string>& names,
               MonotonicTime now);
  // The log did not take these changes.
  void Refused(const std::vector<LockChange>& changes, MonotonicTime now);
  // It is aborted, or `committed`: then END releases what it holds.
  void TransactionOver(const Gtrid& gtrid, bool committed);
  void TimePassed(MonotonicTime now);
  // When to call it next.
  std::optional<MonotonicTime> Next() const;
  // This node begins to lead. `is_over`: whether the transaction can't commit any more.
  void LeadTaken(MonotonicTime now, const std::function<bool(const Gtrid&)>& is_over);
  void LeadLost();

  std::vector<LockChange> TakeChanges() { return std::exchange(changes_, {}); }
  std::vector<Answer> TakeAnswers() { return std::exchange(answers_, {}); }

  // ---- Views ----
  std::vector<Waiter> WaitersOf(const std::string& name) const;
  // How many hold it or wait for it.
  size_t LoadOf(const std::string& name) const;
  std::vector<Wait> Waits() const;
  // A transaction that is not over has asked for one.
  bool AnyOfTransactions() const { return !asked_by_.empty(); }
  size_t waiting() const { return due_.size(); }

 private:
  struct Asked {
    Call call = 0;
    MonotonicTime until{};
    // The latest time from which the caller counts its lease. max(): from the grant.
    MonotonicTime lease_from = MonotonicTime::max();
  };
  struct InQueue {
    Waiter waiter;
    std::vector<Asked> calls;  // Empty: all have given up, and the grant is on its way to the log.
    bool proposed = false;
    bool held = false;     // The owner already held the lock when the grant was proposed.
    bool overdue = false;  // A call's timeout is deferred until the record in flight is applied.
  };
  struct Leaver {
    LockOwner owner;
    std::vector<Call> calls;
    bool proposed = false;
  };
  struct Watcher {
    Asked asked;
    uint64_t seen = 0;
  };
  struct Queue {
    std::deque<InQueue> waiters;
    std::vector<Leaver> leavers;
    std::vector<Watcher> watchers;
    bool busy = false;  // Changes of it are on their way to the log.
  };

  void Go(const std::string& name, Queue* queue);
  void Settle(const std::string& name, Queue* queue, MonotonicTime now);
  void GiveUp(const std::string& name, Call call);
  void Remove(const std::string& name, Queue* queue, Call call, Result result);
  // Whether a holder that stays, or an earlier waiter, conflicts with `waiter`.
  bool IsBlocked(const Queue& queue, const InQueue& waiter) const;
  void RearmTimeouts(const InQueue& waiter);
  void EraseIfIdle(const std::string& name);
  void KeepAfterGrant(uint64_t client, const std::vector<Asked>& calls, MonotonicTime now);
  void Keep(uint64_t client, MonotonicTime until);
  // What it holds is its own only until the record that takes it away, which is on its way.
  bool IsEnding(const LockOwner& owner) const { return ending_.contains(owner.client); }
  void HasEnded(const LockOwner& owner);
  void Say(const Asked& asked, const std::string& name, Result result, uint64_t token = 0);

  const NamedLocks& locks_;
  const Duration lease_;
  std::unordered_map<std::string, Queue> queues_;
  std::set<std::pair<std::pair<MonotonicTime, Call>, std::string>> due_;  // Calls that wait.
  std::unordered_map<uint64_t, MonotonicTime> leases_;                    // Of clients, until when.
  std::set<std::pair<MonotonicTime, uint64_t>> lease_ends_;
  std::unordered_map<uint64_t, int> ending_;  // Clients, and how many such records there are.
  std::unordered_map<Gtrid, std::set<std::string>> asked_by_;  // Transactions, and for what.
  std::set<Gtrid> to_end_;              // Over, and the log has refused to release what they hold.
  std::optional<MonotonicTime> retry_;  // What was refused is proposed again then.
  std::set<std::string> retry_names_;
  std::vector<LockChange> changes_;
  std::vector<Answer> answers_;
};

}  // namespace assent::coordinator
