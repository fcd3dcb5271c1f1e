// Reads the counters of the servers and the databases.
#pragma once

#include <string>

#include "base/status.h"
#include "tests/bench/measurement/figures.h"
#include "tests/support/cluster/deployment.h"

namespace assent::bench {

// Totals since startup: protocol messages on the agents' links, the gRPC messages that carried
// them, and forced writes of the coordinator's log (all three from assentd's /metrics, and omitted
// if it has none); forced writes of each database. UNAVAILABLE: a query failed.
Result<Figures> ReadCounts(const test_support::Deployment& deployment);

// The sum of all series of a counter in a page of Prometheus' text format. 0 if there are none.
double SumOf(const std::string& page, const std::string& counter);

}  // namespace assent::bench
