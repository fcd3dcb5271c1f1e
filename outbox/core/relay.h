// Delivers the outbox rows of one destination (docs/internals/outbox.md). It keeps no cursor:
// sequence numbers commit out of order, so every read starts at the oldest row.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "outbox/core/backoff.h"
#include "outbox/core/breaker.h"
#include "outbox/core/lanes.h"
#include "outbox/core/message.h"

namespace assent::outbox {

// One visit to the database, which settles before it reads. They do not overlap.
struct Exchange {
  Settlement settlement;
  std::optional<ReadRequest> read;
};

// Not thread-safe. After any input, call Next.
class Relay {
 public:
  struct Settings {
    Duration poll = Milliseconds(50);
    size_t page_rows = 500;
    size_t in_flight_max = 16;
    int attempts_max = 0;  // The faults that make a message a dead letter. 0: none.
    uint64_t seed = 0;     // Of the jitter.
  };
  struct Work {
    std::vector<const Message*> send;  // Each is valid until its receipt.
    std::optional<Exchange> exchange;
    MonotonicTime wake_at;  // Unless an input arrives earlier.
  };

  explicit Relay(const Settings& settings) : settings_(settings), backoff_(settings.seed) {}

  Work Next(MonotonicTime now);

  void OnReceipt(const Message& message, const Receipt& receipt, MonotonicTime now);
  // `page` is set if the exchange has read. Returns whether the page has sealed rows.
  bool OnExchanged(std::optional<Page> page, MonotonicTime now);
  // The settlement may have taken effect.
  void OnExchangeFailed(MonotonicTime now);
  // Rows may have become deliverable.
  void Wake() { woken_ = true; }
  // An operator has acted, so the destination may work again.
  void EndBackoff();

  // For a shutdown: the results that no exchange has taken.
  const Settlement& unsettled() const { return unsettled_; }
  // The last failure of a destination that seems to be down; otherwise empty.
  const std::string& outage() const { return outage_; }

 private:
  using Attempt = Lanes::Attempt;

  Breaker& BreakerOf(Attempt attempt) { return breakers_[static_cast<size_t>(attempt)]; }
  // When such an attempt can start; never, if it needs a message or a free connection.
  MonotonicTime StartTime(Attempt attempt);
  MonotonicTime ReadTime() const;
  bool NeedsNewest() const;
  MonotonicTime ExchangeTime() const;
  Exchange BeginExchange(MonotonicTime now);
  void Fail(const Message& message, const Receipt& receipt, MonotonicTime now);
  void BlockHeldLanes(const std::vector<Message>& heads, MonotonicTime now);
  void SetAsideLanes(const std::vector<std::string>& names);

  const Settings settings_;
  Backoff backoff_;
  Lanes lanes_;
  MonotonicTime oldest_load_ = MonotonicTime::max();

  // Retries have their own breaker, so that bad messages never delay first attempts.
  Breaker breakers_[2];
  bool retried_last_ = false;
  MonotonicTime paused_until_{};  // At the destination's request.
  std::optional<MonotonicTime> delivered_at_;
  std::string outage_;

  Settlement unsettled_;
  std::optional<Exchange> exchange_;  // In progress.
  MonotonicTime settle_at_{};
  MonotonicTime read_at_{};
  MonotonicTime poll_at_{};
  MonotonicTime newest_at_{};    // The earliest time to read the newest lane again.
  bool has_newest_ = false;      // No probe has followed that read.
  MonotonicTime database_at_{};  // After a failure.
  int database_failures_ = 0;
  bool woken_ = false;
  bool progressed_ = false;  // An attempt has ended, or rows were forgotten, since the last read.
  bool more_ = false;
  std::map<std::string, MonotonicTime> held_since_;  // By UUID; only rows of the last page.
};

}  // namespace assent::outbox
