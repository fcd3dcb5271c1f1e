// The sessions and threads of one resource that commit and roll back prepared branches. Never lent
// to work: the branch that blocks the work sessions would wait for itself
// (docs/internals/protocols.md 14.12).
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <optional>
#include <queue>
#include <thread>
#include <variant>
#include <vector>

#include "adapters/resource_manager.h"
#include "base/clock.h"
#include "base/mutex.h"
#include "participant-agent/server/state/events.h"

namespace assent::agent {

class FinishPool {
 public:
  // For `yield_for` after each MakeWay, only one session works on the backlog.
  FinishPool(adapters::ResourceManager& manager, EventInbox& driver, size_t sessions,
             Duration yield_for = std::chrono::seconds(1));
  ~FinishPool();  // Lets verbs that run end, drops the rest: the coordinator repeats decisions.

  // Carries the action out, after the back-off that its attempt asks for; a FinishDone follows.
  // `app`: whose session may hold it, if an abort brings no evidence that says so.
  // Thread-safe. What waits is bounded by the prepared branches of the database.
  void Post(const Gid& gid, const FinishInPool& action,
            std::optional<adapters::AppHeldBranch> app = {}) EXCLUDES(mutex_);
  // Likewise. The answer is DatabaseReached, or why not.
  void Post(const Gid& gid, const ReachDatabase& action) EXCLUDES(mutex_);
  // Somebody begins new work, which what was left behind is not to slow down. Thread-safe.
  void MakeWay() EXCLUDES(mutex_);
  void Stop() EXCLUDES(mutex_);
  // How many actions wait, those that are due later among them. Any thread, without a lock.
  size_t waiting() const { return waiting_.load(std::memory_order_relaxed); }
  // Whether kBacklog wait, and since the last call some were ended and no session was lost: after a
  // loss another server may answer. Thread-safe.
  bool WorksOffBacklog();
  static constexpr size_t kBacklog = 1'000;

 private:
  struct Task {
    MonotonicTime due;
    Gid gid;
    std::variant<FinishInPool, ReachDatabase> action;
    std::optional<adapters::AppHeldBranch> app;
    size_t place = 0;  // Of what was left behind and is due at once: in the order of the listing.
    bool operator>(const Task& other) const {
      return due != other.due ? due > other.due : place > other.place;
    }
  };

  using Session = std::unique_ptr<adapters::FinishSession>;

  using Queue = std::priority_queue<Task, std::vector<Task>, std::greater<>>;

  static MonotonicTime DueOf(const FinishInPool& action);
  void Post(Task task) EXCLUDES(mutex_);
  void Run() EXCLUDES(mutex_);
  // When what was left behind may go on.
  MonotonicTime BehindFrom(MonotonicTime now) const REQUIRES(mutex_);
  // The queue whose first task is due; null: none is before `next`. What is new and what was left
  // behind take turns, so that neither waits for all of the other.
  Queue* Due(MonotonicTime now, MonotonicTime* next) REQUIRES(mutex_);
  // What is due next, and as much of the same kind as the session takes at once. Empty: Stop was
  // called.
  std::vector<Task> TakeDue(const Session& session) EXCLUDES(mutex_);
  // They are no longer under way. `any`: what Perform answered.
  void Ended(const std::vector<Task>& tasks, bool any) EXCLUDES(mutex_);
  // False: all of them are to be tried again.
  bool Perform(const std::vector<Task>& tasks, Session& session);
  // Nothing: there is a session now.
  std::optional<FinishAnswered> Reach(Session& session);

  adapters::ResourceManager& manager_;
  EventInbox& driver_;
  const Duration yield_for_;
  Mutex mutex_;
  CondVar changed_;
  Queue new_ GUARDED_BY(mutex_);
  Queue behind_ GUARDED_BY(mutex_);
  bool behind_is_next_ GUARDED_BY(mutex_) = false;
  MonotonicTime last_new_ GUARDED_BY(mutex_){};  // When the last one came.
  MonotonicTime in_vain_since_ GUARDED_BY(mutex_){};
  MonotonicTime in_vain_until_ GUARDED_BY(mutex_){};  // What was left behind waits so long.
  size_t ending_behind_ GUARDED_BY(mutex_) = 0;       // Exchanges under way that end what was left.
  std::atomic<size_t> waiting_{0};                    // In both; written under the mutex.
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::atomic<bool> has_ended_ = false;  // Both: since WorksOffBacklog.
  std::atomic<bool> has_lost_session_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace assent::agent
