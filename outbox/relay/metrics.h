// The metrics of an agent's outboxes.
#pragma once

#include <atomic>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "base/metrics/counter.h"
#include "base/metrics/page.h"
#include "base/mutex.h"

namespace assent::outbox {

struct DestinationMetrics {
  metrics::Gauge up;  // The next four are current.
  metrics::Gauge messages;
  metrics::Gauge oldest_age_ms;
  metrics::Gauge blocked_keys;
  metrics::Gauge dead_letters;
  metrics::Counter delivered;
  metrics::Counter rejected;
  metrics::Counter unavailable;
  std::atomic<bool> drained = false;  // The last survey has found no message. Not exposed.
};

// Thread-safe.
class Metrics {
 public:
  using Names = std::pair<std::string, std::string>;  // The resource and the destination.

  // The result is valid as long as this object.
  DestinationMetrics& Of(const std::string& resource, const std::string& destination)
      EXCLUDES(mutex_);
  // Expose lists only these destinations.
  void Show(std::set<Names> destinations) EXCLUDES(mutex_);
  void Expose(metrics::Page& page) const EXCLUDES(mutex_);

 private:
  mutable Mutex mutex_;
  std::map<Names, DestinationMetrics> all_ GUARDED_BY(mutex_);
  std::set<Names> shown_ GUARDED_BY(mutex_);
};

}  // namespace assent::outbox
