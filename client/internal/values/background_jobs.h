// Work that continues after the call that started it has returned.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <list>

#include "base/clock.h"
#include "base/mutex.h"
#include "client/internal/values/session_threads.h"

namespace assent::client::internal {

// Thread-safe. Each job has a thread, and uses some of a limited capacity.
class BackgroundJobs {
 public:
  BackgroundJobs(SessionThreads& threads, size_t capacity) : threads_(threads), free_(capacity) {}
  BackgroundJobs(const BackgroundJobs&) = delete;
  BackgroundJobs& operator=(const BackgroundJobs&) = delete;

  // False: less than `amount` is free. Otherwise call Return later.
  bool Reserve(size_t amount) EXCLUDES(mutex_);
  void Return(size_t amount) EXCLUDES(mutex_);
  void Start(std::function<void()> work) EXCLUDES(mutex_);

  // Waits for all jobs, which should end by `deadline`.
  void Finish(MonotonicTime deadline) EXCLUDES(mutex_);
  MonotonicTime deadline() const { return deadline_; }

  // Whether the calling thread is running a job, and therefore must not wait for the jobs.
  static bool IsInJob();

 private:
  struct Running {
    std::atomic<bool> done = false;
    SessionThreads::Job job{};
  };

  SessionThreads& threads_;
  std::atomic<MonotonicTime> deadline_ = MonotonicTime::max();
  Mutex mutex_;
  size_t free_ GUARDED_BY(mutex_);
  std::list<Running> running_ GUARDED_BY(mutex_);
};

}  // namespace assent::client::internal
