// The metrics of an agent's outboxes.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "base/metrics/counter.h"
#include "base/metrics/page.h"

namespace assent::outbox {

struct DestinationMetrics {
  metrics::Gauge up;  // The next three are current.
  metrics::Gauge messages;
  metrics::Gauge oldest_age_ms;
  metrics::Gauge blocked_keys;
  metrics::Counter delivered;
  metrics::Counter rejected;
  metrics::Counter unavailable;
};

// Thread-safe once Of has been called for every destination.
class Metrics {
 public:
  DestinationMetrics& Of(const std::string& resource, const std::string& destination);
  void Expose(metrics::Page& page) const;

 private:
  std::map<std::pair<std::string, std::string>, DestinationMetrics> all_;
};

}  // namespace assent::outbox
