// Sends messages of different lanes as fast as a destination allows.
#pragma once

#include <vector>

#include "outbox/destinations/destination.h"

namespace assent::outbox {

// Returns a receipt for each message, in order.
inline std::vector<Receipt> SendAll(Destination& destination,
                                    const std::vector<Message>& messages) {
  std::vector<Receipt> receipts(messages.size());
  for (size_t started = 0, ended = 0; ended < messages.size();) {
    while (started < messages.size() && started - ended < destination.in_flight_max())
      destination.Start(messages[started++]);
    for (Outcome& outcome : destination.Wait(MonotonicTime::max())) {
      receipts[static_cast<size_t>(outcome.message - messages.data())] = std::move(outcome.receipt);
      ++ended;
    }
  }
  return receipts;
}

}  // namespace assent::outbox
