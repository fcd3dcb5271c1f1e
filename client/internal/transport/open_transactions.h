// How many transactions this process began and has not heard the outcome of. While there are any,
// the coordinators must see that it lives.
#pragma once

#include <atomic>

#include "base/clock.h"

namespace assent::client::internal {

// Thread-safe, and cheap: it stands on the path of every transaction.
class OpenTransactions {
 public:
  void Begun() { here_.fetch_add(1, std::memory_order_relaxed); }
  void Ended() { here_.fetch_sub(1, std::memory_order_relaxed); }
  // Nobody here will hear its outcome, and it may live until its deadline.
  void Left(MonotonicTime deadline) {
    MonotonicTime known = left_until_.load();
    while (known < deadline && !left_until_.compare_exchange_weak(known, deadline)) {
    }
    Ended();
  }
  bool Any(MonotonicTime now) const { return here_.load() > 0 || now < left_until_.load(); }

 private:
  std::atomic<int> here_ = 0;
  std::atomic<MonotonicTime> left_until_ = MonotonicTime::min();
};

}  // namespace assent::client::internal
