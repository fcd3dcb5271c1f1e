// Capped backoff for an unavailable database; a success resets it.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "base/clock.h"

namespace assent::agent {

enum class Trouble : uint8_t {
  kNone,
  kAway,  // Unreachable: services are waiting for it, and a retry is harmless.
  // Needs an operator. Each attempt adds a line to the database's log, and too many lock out the
  // account or the host.
  kRefused,
};

// Not thread-safe.
class RetryPause {
 public:
  static constexpr Duration kFirst = std::chrono::milliseconds(200);
  static constexpr Duration kAwayMax = std::chrono::seconds(1);
  static constexpr Duration kRefusedMax = std::chrono::seconds(10);

  Duration After(Trouble trouble) {
    pause_ = std::clamp(pause_ * 2, kFirst, trouble == Trouble::kAway ? kAwayMax : kRefusedMax);
    return pause_;
  }
  void Reset() { pause_ = Duration::zero(); }

 private:
  Duration pause_ = Duration::zero();
};

// The delay before a branch's database operation is retried: 2 ms, doubled for each attempt, up to
// 2 s. It is 5 s if an administrator must act.
inline Duration BackOff(uint32_t attempt, bool slowly = false) {
  if (attempt == 0) return Duration::zero();
  if (slowly) return std::chrono::seconds(5);
  return std::chrono::milliseconds(
      std::min<uint64_t>(2'000, uint64_t{1} << std::min<uint32_t>(attempt, 20)));
}

}  // namespace assent::agent
