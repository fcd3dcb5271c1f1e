// Collects the status of one group for GetStatus.
#pragma once

#include "coordinator/server/status/messages.h"
#include "coordinator/server/transactions/live_transactions.h"

namespace assent::coordinator {

StatusAnswer GroupStatus(const Node& node, const LiveTransactions& undecided,
                         const FinishingTransactions& decided, bool retired);

}  // namespace assent::coordinator
