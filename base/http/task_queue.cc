#include "base/http/task_queue.h"

#include <system_error>
#include <utility>

namespace assent::http {
namespace {

constexpr size_t kWaitingMax = 16;  // Accepted connections without a thread.

}  // namespace

BoundedQueue::EnqueueResult BoundedQueue::enqueue(std::function<void()> task) {
  bool needs_thread = false;
  {
    MutexLock lock(mutex_);
    while (tasks_.size() >= kWaitingMax) changed_.Wait(mutex_);
    tasks_.push_back(std::move(task));
    needs_thread = tasks_.size() > idle_ && threads_.size() < threads_max_;
    changed_.NotifyAll();
  }
  try {
    if (needs_thread) threads_.emplace_back([this] { Run(); });
  } catch (const std::system_error&) {
    // The system has no more threads now: those that are there do it, later.
    if (threads_.empty()) throw;
  }
  return static_cast<EnqueueResult>(true);
}

void BoundedQueue::shutdown() {
  {
    MutexLock lock(mutex_);
    ending_ = true;
    changed_.NotifyAll();
  }
  for (std::thread& thread : threads_) thread.join();
}

void BoundedQueue::Run() {
  while (true) {
    std::function<void()> task;
    {
      MutexLock lock(mutex_);
      ++idle_;
      while (tasks_.empty() && !ending_) changed_.Wait(mutex_);
      --idle_;
      if (tasks_.empty()) return;  // A task owns its socket, so each is run.
      task = std::move(tasks_.front());
      tasks_.pop_front();
      changed_.NotifyAll();
    }
    task();
  }
}

}  // namespace assent::http
