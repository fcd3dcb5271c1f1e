// The thread that performs the actions of one destination's Relay.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>

#include "outbox/core/relay.h"
#include "outbox/destinations/destination.h"
#include "outbox/relay/metrics.h"
#include "outbox/relay/pacer.h"
#include "outbox/relay/problem.h"
#include "outbox/relay/store_handle.h"

namespace assent::outbox {

// Thread-safe.
class Delivery {
 public:
  struct Route {
    Registration registration;
    std::unique_ptr<Destination> destination;
    DestinationMetrics& metrics;
  };

  // `met_seals` is called when rows wait for their seals.
  Delivery(const Database& database, Route route, Duration poll, std::function<void()> met_seals);
  ~Delivery();

  // It does nothing until this is called.
  void Start();
  // Rows may have become deliverable.
  void Wake() { pacer_.Wake(); }
  // Also ends the backoff of a destination that was down.
  void RetryNow() { pacer_.Interrupt(); }
  void Stop();
  // After Stop: waits for the thread.
  void Join();

  const Registration& registration() const { return route_.registration; }
  DestinationMetrics& metrics() const { return route_.metrics; }
  std::string problem() const { return problem_.Get(); }

 private:
  void Run();
  RelayEvent Perform(const ReadRows& action);
  RelayEvent Perform(const SendWave& action);
  RelayEvent Perform(const Settle& action);
  RelayEvent Perform(const Sleep& action);
  Result<std::vector<Message>> ReadIfClaimed(Store& store, const ReadRows& action);
  bool OutageHoldsMessages();
  RelayEvent Failed(const Status& status);

  const std::string resource_;
  const Route route_;
  const std::function<void()> met_seals_;
  StoreHandle store_;
  Relay relay_;
  // One agent delivers, so that messages are not duplicated. Safety does not depend on that.
  bool claimed_ = false;
  MonotonicTime claim_at_{};
  MonotonicTime cancel_at_{};
  MonotonicTime log_rejection_at_{};
  Problem problem_;
  Pacer pacer_;
  std::thread thread_;
};

}  // namespace assent::outbox
