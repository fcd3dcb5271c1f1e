// The time source of one Client or Agent: retry budgets, backoff, deadlines and leases use it.
//
// Sockets and condition variables wait on the real clock. They are given durations, never time
// points of a ClientClock.
#pragma once

#include <algorithm>
#include <chrono>
#include <thread>

#include "base/clock.h"

namespace assent::client::internal {

// Thread-safe.
class ClientClock : public Clock {
 public:
  virtual void Sleep(Duration duration) = 0;
  // The real time to allow for a network wait that is limited to `timeout` on this clock.
  virtual std::chrono::milliseconds RealTimeout(std::chrono::milliseconds timeout) = 0;
};

class RealClientClock final : public ClientClock {
 public:
  MonotonicTime Now() const override { return std::chrono::steady_clock::now(); }
  void Sleep(Duration duration) override { std::this_thread::sleep_for(duration); }
  std::chrono::milliseconds RealTimeout(std::chrono::milliseconds timeout) override {
    return timeout;
  }
};

// The time until `until`, a time point of `clock`. Rounded up, never negative.
inline std::chrono::milliseconds Left(const Clock& clock, MonotonicTime until) {
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(until - clock.Now());
  return std::max(left, std::chrono::milliseconds(0));
}

// A transaction's deadline on its Client's clock, which must outlive it. It exposes only durations,
// because an Agent has a clock of its own.
class Deadline {
 public:
  Deadline(const Clock& clock, MonotonicTime at) : clock_(&clock), at_(at) {}

  // Rounded up, never negative.
  std::chrono::milliseconds Remaining() const { return Left(*clock_, at_); }
  // Negative once the deadline has passed.
  Duration FromNow() const { return at_ - clock_->Now(); }

 private:
  const Clock* clock_;
  MonotonicTime at_;
};

}  // namespace assent::client::internal
