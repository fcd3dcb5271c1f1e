// Spaces attempts out after many failures in a row.
#pragma once

#include <algorithm>
#include <chrono>

#include "base/clock.h"
#include "outbox/core/backoff.h"
#include "outbox/core/message.h"

namespace assent::outbox {

class Breaker {
 public:
  // The destination seems to be down, so each attempt is a probe.
  bool open() const { return unavailable_ >= kUnavailableMax; }
  MonotonicTime next_at() const { return next_at_; }

  // A probe does not wait for the previous one, which may hang because of its message.
  void Started(MonotonicTime now, Backoff& backoff) {
    if (open()) {
      probes_ = std::min(probes_ + 1, kCountLimit);
      next_at_ = now + backoff.Pause(probes_ + 1, kFirstPause, kLongestPause);
    } else if (rejected_ >= kRejectedMax) {
      next_at_ = now + kRejectedPause;
    }
  }

  void Failed(Receipt::Kind kind, MonotonicTime now) {
    const bool was_open = open();
    int& count = kind == Receipt::Kind::kRejected ? rejected_ : unavailable_;
    count = std::min(count + 1, kCountLimit);
    if (kind == Receipt::Kind::kRejected) unavailable_ = probes_ = 0;  // It has answered.
    if (open() != was_open) next_at_ = was_open ? now : now + kFirstPause;
  }

  void Reset() { *this = {}; }

 private:
  static constexpr int kUnavailableMax = 8;
  static constexpr Duration kFirstPause = Milliseconds(100);
  // Short, because a few hanging messages look like an outage, and must not delay a new one.
  static constexpr Duration kLongestPause = std::chrono::seconds(2);
  // A destination that rejects everything does not receive the backlog at full speed.
  static constexpr int kRejectedMax = 500;
  static constexpr Duration kRejectedPause = Milliseconds(2);
  static constexpr int kCountLimit = 1'000'000;

  int unavailable_ = 0;
  int rejected_ = 0;
  int probes_ = 0;
  MonotonicTime next_at_{};
};

}  // namespace assent::outbox
