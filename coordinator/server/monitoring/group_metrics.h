// What the leader sees of its group, kept for monitors: how many voters answer, and how far each
// member is behind.
#pragma once

#include "base/metrics/counter.h"
#include "base/metrics/gauges_by_label.h"
#include "txlog/decision_log.h"

namespace assent::coordinator {

// Read on any thread.
struct GroupMetrics {
  metrics::Gauge voters;
  metrics::Gauge voters_reachable;  // 0: this node does not lead.
  metrics::GaugesByLabel lag;       // By node id, of the other members.

  // What `node` was told by its log. One thread at a time.
  void Take(const txlog::GroupProgress& progress, uint64_t node);
};

}  // namespace assent::coordinator
