// The health model: the only place that decides whether a cluster is healthy.
#pragma once

#include "base/health/cluster_state.h"
#include "base/health/report.h"

namespace assent::health {

// Pure: ages come from the clocks in `cluster`.
Report Assess(const ClusterState& cluster);

}  // namespace assent::health
