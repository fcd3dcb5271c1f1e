// Limits how often a loop does something.
#pragma once

#include <chrono>

#include "base/clock.h"

namespace assent::outbox {

// Whether `*at` has passed. It is then moved by `interval` into the future.
inline bool TakeTurn(MonotonicTime* at, Duration interval) {
  const MonotonicTime now = std::chrono::steady_clock::now();
  if (now < *at) return false;
  *at = now + interval;
  return true;
}

}  // namespace assent::outbox
