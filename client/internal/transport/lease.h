// How long the named locks of this process are its own, as far as it can know: from the moment when
// a call was sent that a coordinator has answered.
#pragma once

#include <cstdint>

#include "base/clock.h"
#include "base/mutex.h"

namespace assent::client::internal {

// Thread-safe.
class Lease {
 public:
  // Locks are of the lease that lasted when they were granted. One that has ended never comes back.
  using Number = uint64_t;

  // `clock` must outlive this object.
  explicit Lease(const Clock& clock) : clock_(clock) {}

  // A call that was sent then has kept it. Answers which lease a lock belongs to that came with it.
  Number Kept(MonotonicTime sent, Duration lasts) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    Look(clock_.Now());
    lasts_ = lasts;
    if (sent + lasts > until_) until_ = sent + lasts;
    return number_;
  }
  // A coordinator says that it has ended.
  void Ended() EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    ++number_;
    until_ = {};
  }
  bool Lasts(Number number) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    Look(clock_.Now());
    return number == number_;
  }

  // ---- How many locks need it ----
  void Taken() EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    ++locks_;
  }
  void Left() EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    --locks_;
  }
  bool needed() EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    return locks_ > 0;
  }
  // It is to be renewed now, after a third of its time.
  bool IsDue(MonotonicTime now) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    return locks_ > 0 && until_ != MonotonicTime{} && now + 2 * lasts_ / 3 >= until_;
  }

 private:
  void Look(MonotonicTime now) REQUIRES(mutex_) {
    if (now < until_ || until_ == MonotonicTime{}) return;
    ++number_;
    until_ = {};
  }

  const Clock& clock_;
  Mutex mutex_;
  Number number_ GUARDED_BY(mutex_) = 1;
  MonotonicTime until_ GUARDED_BY(mutex_){};  // Unset: there is none.
  Duration lasts_ GUARDED_BY(mutex_){};
  int locks_ GUARDED_BY(mutex_) = 0;
};

}  // namespace assent::client::internal
