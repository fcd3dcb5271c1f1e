// Shares work among threads.
#pragma once

#include <atomic>
#include <functional>
#include <thread>
#include <vector>

#include "base/status.h"

namespace assent::bench {

// Calls `one` with every number below `count`, from several threads. Returns the first error.
inline Status InParallel(int threads, int count,
                         const std::function<Status(int thread, int i)>& one) {
  std::atomic<int> next = 0;
  std::vector<Status> ends(static_cast<size_t>(threads), Ok());
  std::vector<std::thread> running;
  for (int thread = 0; thread < threads; ++thread) {
    running.emplace_back([&, thread] {
      Status& end = ends[static_cast<size_t>(thread)];
      for (int i = next++; i < count && end.ok(); i = next++) end = one(thread, i);
    });
  }
  for (std::thread& thread : running) thread.join();
  for (const Status& end : ends) {
    if (!end.ok()) return end;
  }
  return Ok();
}

}  // namespace assent::bench
