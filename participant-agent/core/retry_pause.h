// Capped backoff for an unavailable database; a success resets it.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "base/clock.h"

namespace assent::agent {

enum class Trouble : uint8_t {
  kNone,
  kAway,     // It can't be reached: services wait for it, and a try costs nobody anything.
  kRefused,  // Only a person can help. Each try is a line in the database's log, and too many lock
             // the account or the host out.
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

// How long a branch waits before its database is asked again: 2 ms, doubled for each attempt, up to
// 2 s; an administrator gets 5 s.
inline Duration BackOff(uint32_t attempt, bool slowly = false) {
  if (attempt == 0) return Duration::zero();
  if (slowly) return std::chrono::seconds(5);
  return std::chrono::milliseconds(
      std::min<uint64_t>(2'000, uint64_t{1} << std::min<uint32_t>(attempt, 20)));
}

}  // namespace assent::agent
