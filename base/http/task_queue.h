// The threads of an HTTP server. The library's own queue has no bound; in this one whoever accepts
// waits instead.
#pragma once

#include <httplib.h>

#include <cstddef>
#include <deque>
#include <functional>
#include <thread>
#include <utility>
#include <vector>

#include "base/mutex.h"

namespace assent::http {

// At most `threads_max` threads, each made when it is first needed. Beside what they do, a few
// accepted connections may wait; those beyond stay in the kernel's queue.
class BoundedQueue final : public httplib::TaskQueue {
 public:
  // void up to cpp-httplib 0.14; bool in later versions, where false drops the connection.
  using EnqueueResult = decltype(std::declval<httplib::TaskQueue&>().enqueue({}));

  explicit BoundedQueue(size_t threads_max) : threads_max_(threads_max) {}

  // Blocks while the queue is full, and never rejects a task.
  EnqueueResult enqueue(std::function<void()> task) override EXCLUDES(mutex_);
  // Does what waits, and ends.
  void shutdown() override EXCLUDES(mutex_);

 private:
  void Run() EXCLUDES(mutex_);

  const size_t threads_max_;
  std::vector<std::thread> threads_;  // Of the thread that accepts.
  Mutex mutex_;
  CondVar changed_;
  std::deque<std::function<void()>> tasks_ GUARDED_BY(mutex_);
  size_t idle_ GUARDED_BY(mutex_) = 0;
  bool ending_ GUARDED_BY(mutex_) = false;
};

}  // namespace assent::http
