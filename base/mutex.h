// An annotated std::mutex: clang's -Wthread-safety proves that guarded fields are touched only
// under their lock. (absl::Mutex from the distribution gives false races under ThreadSanitizer.)
#pragma once

#include <pthread.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <ctime>
#include <mutex>
#include <ratio>

#if defined(__clang__)
#define ASSENT_TSA(x) __attribute__((x))
#else
#define ASSENT_TSA(x)
#endif
// Abseil, which gRPC's headers include, has this one too, with the same meaning.
#ifndef GUARDED_BY
#define GUARDED_BY(m) ASSENT_TSA(guarded_by(m))
#endif
#define REQUIRES(...) ASSENT_TSA(requires_capability(__VA_ARGS__))
#define EXCLUDES(...) ASSENT_TSA(locks_excluded(__VA_ARGS__))

namespace assent {

class ASSENT_TSA(capability("mutex")) Mutex {
 public:
  void Lock() ASSENT_TSA(acquire_capability()) { mutex_.lock(); }
  // Returns false immediately if another thread holds it. The caller must not hold it.
  bool TryLock() ASSENT_TSA(try_acquire_capability(true)) { return mutex_.try_lock(); }
  void Unlock() ASSENT_TSA(release_capability()) { mutex_.unlock(); }

 private:
  friend class CondVar;
  std::mutex mutex_;
};

class ASSENT_TSA(scoped_lockable) MutexLock {
 public:
  explicit MutexLock(Mutex& mutex) ASSENT_TSA(acquire_capability(mutex)) : mutex_(mutex) {
    mutex_.Lock();
  }
  ~MutexLock() ASSENT_TSA(release_capability()) { mutex_.Unlock(); }
  MutexLock(const MutexLock&) = delete;
  MutexLock& operator=(const MutexLock&) = delete;

 private:
  Mutex& mutex_;
};

// Waits in a loop around the condition, as std::condition_variable does:
//   while (!ready_) changed_.Wait(mutex_);
class CondVar {
 public:
  void Wait(Mutex& mutex) REQUIRES(mutex) {
    std::unique_lock<std::mutex> lock(mutex.mutex_, std::adopt_lock);
    condition_.wait(lock);
    lock.release();
  }
  // False once the deadline has passed. std::condition_variable::wait_until is unsuitable: a
  // libstdc++ built for glibc before 2.30, such as conda-forge's, converts the deadline to the wall
  // clock. A backward step of that clock then prolongs the wait, and time_point::max() overflows.
  bool WaitUntil(Mutex& mutex, std::chrono::steady_clock::time_point deadline) REQUIRES(mutex) {
    const int64_t ns = std::max(deadline.time_since_epoch(), std::chrono::nanoseconds(0)).count();
    const timespec until{.tv_sec = ns / std::nano::den, .tv_nsec = ns % std::nano::den};
    pthread_cond_clockwait(condition_.native_handle(), mutex.mutex_.native_handle(),
                           CLOCK_MONOTONIC, &until);
    return std::chrono::steady_clock::now() < deadline;
  }
  void NotifyOne() { condition_.notify_one(); }
  void NotifyAll() { condition_.notify_all(); }

 private:
  std::condition_variable condition_;
};

}  // namespace assent
