// Records a decision in the timeline, the server log, the metrics, the trace and the recent
// history.
#pragma once

#include "coordinator/server/transactions/live_transactions.h"

namespace assent::coordinator {

void ReportDecision(Node& node, LiveTransaction& live, const Settle& settle);

}  // namespace assent::coordinator
