// The threads of one destination. One runs its Relay and sends; the other waits for the database.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>

#include "base/inbox.h"
#include "outbox/core/relay.h"
#include "outbox/destinations/destination.h"
#include "outbox/relay/metrics.h"
#include "outbox/relay/problem.h"
#include "outbox/relay/relay_session.h"

namespace assent::outbox {

// Thread-safe.
class Delivery {
 public:
  struct Route {
    Registration registration;
    std::unique_ptr<Destination> destination;
    DestinationMetrics& metrics;
    int attempts_max = 0;        // As in Relay::Settings.
    SentTries* tries = nullptr;  // Of a service.
  };

  // `met_seals` is called when rows wait for their seals.
  Delivery(const Database& database, Route route, const AcceptedServer& accepted, Duration poll,
           std::function<void()> met_seals);
  ~Delivery();

  // It does nothing until this is called.
  void Start();
  // Rows may have become deliverable.
  void Wake() { Signal(woken_); }
  // Also ends the backoff of a destination that was down.
  void RetryNow() { Signal(retries_now_); }
  void Stop();
  // After Stop: waits for the threads.
  void Join();

  const Registration& registration() const { return route_.registration; }
  bool has_attempt_limit() const { return route_.attempts_max > 0; }
  DestinationMetrics& metrics() const { return route_.metrics; }
  std::string problem() const { return problem_.Get(); }

 private:
  struct Exchanged {
    Result<std::optional<Page>> page;
    bool unaccepted = false;
  };

  void Signal(std::atomic<bool>& flag);
  void Run();
  void RunExchanges();
  // Returns when to wake the relay again for aborted tries.
  MonotonicTime HastenCancels();
  void Take(Exchanged& exchanged);
  void Take(const Outcome& outcome);

  const std::string resource_;
  Relay relay_;  // The destination points into it.
  const Route route_;
  const std::function<void()> met_seals_;
  RelaySession session_;
  Inbox<Exchange> exchanges_{SIZE_MAX};
  Inbox<Exchanged> exchanged_{SIZE_MAX};
  std::atomic<bool> woken_ = false;
  std::atomic<bool> retries_now_ = false;
  std::atomic<bool> stopped_ = false;
  MonotonicTime hasten_at_{};
  MonotonicTime log_rejection_at_{};
  std::optional<MonotonicTime> unaccepted_since_;
  std::string database_problem_;
  Problem problem_;
  std::thread thread_;
};

}  // namespace assent::outbox
