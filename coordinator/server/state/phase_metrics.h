// Durations of transaction phases (core/transactions/timeline.h). Prepare and apply are per
// resource, so that operators can find a slow database.
#pragma once

#include "base/metrics/by_label.h"
#include "base/metrics/histogram.h"

namespace assent::coordinator {

// The driver thread writes; any thread may read.
struct PhaseMetrics {
  metrics::Histogram work;
  metrics::ByLabel<metrics::Histogram> prepare;  // From asking an agent to its vote.
  metrics::Histogram decide;
  metrics::ByLabel<metrics::Histogram> apply;  // From decision to confirmation.
};

}  // namespace assent::coordinator
