// Exponential pauses with jitter.
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/clock.h"

namespace assent::outbox {

class Backoff {
 public:
  explicit Backoff(uint64_t seed) : random_(seed) {}

  // Between half and all of `first` doubled for each failure after the first, at most `longest`.
  Duration Pause(int failures, Duration first, Duration longest) {
    const Duration step = std::min(first * (int64_t{1} << std::min(failures - 1, 20)), longest);
    random_ = random_ * 6364136223846793005U + 1442695040888963407U;
    return step / 2 + step / 2048 * static_cast<int64_t>((random_ >> 33) % 1024);
  }

 private:
  uint64_t random_;
};

}  // namespace assent::outbox
