// Messages for the tests of destinations, and a short notation for their receipts.
#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "outbox/destinations/destination.h"
#include "tests/outbox/destinations/send_all.h"
#include "tests/support/wait.h"

namespace assent::outbox {

// For tests in which no timeout is expected.
inline constexpr Milliseconds kLongTimeout = test_support::kHangTimeout;

// Message i has the id "id-i", the key "key-i" and the payload "payload-i".
inline std::vector<Message> SampleBatch(size_t count) {
  std::vector<Message> batch;
  for (size_t i = 0; i < count; ++i) {
    const std::string number = std::to_string(i);
    batch.push_back({.row = {static_cast<int64_t>(i), "id-" + number},
                     .key = "key-" + number,
                     .payload = "payload-" + number});
  }
  return batch;
}

// A letter for each receipt: D (delivered), R (rejected) or U (unavailable).
inline std::string KindsOf(const std::vector<Receipt>& receipts) {
  std::string kinds;
  for (const Receipt& receipt : receipts) kinds += "DRU"[static_cast<int>(receipt.kind)];
  return kinds;
}

struct Sent {
  std::vector<Receipt> receipts;
  std::string kinds;
  std::chrono::steady_clock::duration took;
};

inline Sent SendBatch(Destination& destination, const std::vector<Message>& batch) {
  const auto start = std::chrono::steady_clock::now();
  Sent sent{.receipts = SendAll(destination, batch)};
  sent.took = std::chrono::steady_clock::now() - start;
  sent.kinds = KindsOf(sent.receipts);
  return sent;
}

inline std::unique_ptr<Destination> MakeValid(const DestinationSettings& settings) {
  EXPECT_EQ(Validate(settings), std::vector<std::string>());
  return MakeDestination(settings);
}

}  // namespace assent::outbox
