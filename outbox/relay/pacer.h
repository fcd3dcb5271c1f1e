// Lets a thread sleep until a timeout, a signal or its shutdown.
#pragma once

#include <chrono>

#include "base/clock.h"
#include "base/mutex.h"

namespace assent::outbox {

// Thread-safe. A signal that arrives while the thread is awake ends its next sleep.
class Pacer {
 public:
  // Returns false after Stop. A sleep that is not `idle` ends early only by Stop.
  bool Sleep(Duration pause, bool idle = true) EXCLUDES(mutex_) {
    const MonotonicTime until = std::chrono::steady_clock::now() + pause;
    MutexLock lock(mutex_);
    while (!stopped_ && !(idle && woken_) && changed_.WaitUntil(mutex_, until)) {
    }
    woken_ = woken_ && !idle;
    return !stopped_;
  }
  void Wake() EXCLUDES(mutex_) { Set(&Pacer::woken_); }
  void Stop() EXCLUDES(mutex_) { Set(&Pacer::stopped_); }
  bool stopped() EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    return stopped_;
  }

 private:
  void Set(bool Pacer::*flag) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    this->*flag = true;
    changed_.NotifyAll();
  }

  Mutex mutex_;
  CondVar changed_;
  bool woken_ = false;
  bool stopped_ = false;
};

}  // namespace assent::outbox
