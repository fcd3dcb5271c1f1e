// Metrics of the leader's view of its group: reachable voters and the lag of each member.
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

  // Updates the gauges from the log of `node`. One thread at a time.
  void Take(const txlog::GroupProgress& progress, uint64_t node);
};

}  // namespace assent::coordinator
