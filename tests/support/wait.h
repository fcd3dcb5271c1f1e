// Waiting for observable state. See "Time in tests" in CONTRIBUTING.md.
#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <thread>

namespace assent::test_support {

// Detects a hang. It is far above what any step takes on a busy machine, and asserts no latency.
inline constexpr std::chrono::seconds kHangTimeout{60};

// Polls `condition` until it holds. Returns false if it did not hold within `timeout`.
inline bool WaitUntil(std::chrono::milliseconds timeout, const std::function<bool()>& condition) {
  const auto start = std::chrono::steady_clock::now();
  while (!condition()) {
    const auto waited = std::chrono::steady_clock::now() - start;
    if (waited >= timeout) return false;
    // A poll may cost a server a new connection, so the interval grows with the time waited.
    std::this_thread::sleep_for(std::clamp<std::chrono::nanoseconds>(
        waited / 10, std::chrono::milliseconds(5), std::chrono::milliseconds(100)));
  }
  return true;
}

// For a condition that must come true: returns false only after kHangTimeout.
inline bool WaitUntil(const std::function<bool()>& condition) {
  return WaitUntil(kHangTimeout, condition);
}

}  // namespace assent::test_support
