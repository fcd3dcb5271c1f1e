// How long the phases of transactions take (timeline.h): prepare and apply for each resource, since
// one slow database is what people look for.
#pragma once

#include "base/metrics/by_label.h"
#include "base/metrics/histogram.h"

namespace assent::coordinator {

// The driver thread writes, anybody reads at any moment.
struct PhaseMetrics {
  metrics::Histogram work;
  metrics::ByLabel<metrics::Histogram> prepare;  // From asking an agent to its vote.
  metrics::Histogram decide;
  metrics::ByLabel<metrics::Histogram> apply;  // From the decision to the word of a branch.
};

}  // namespace assent::coordinator
