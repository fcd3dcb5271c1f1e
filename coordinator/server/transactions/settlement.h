// Passes the result of a decided transaction to its callers and to phase two.
#pragma once

#include "coordinator/server/transactions/live_transaction.h"

namespace assent::coordinator {

// Replies to the waiting Commit and Rollback calls. Calls that wait for APPLIED remain in `live`.
void AnswerCallers(Node& node, LiveTransaction& live, const Settle& action);

// Moves the state that phase two needs out of `live`.
FinishingTransactions::Origin TakeOrigin(const Node& node, LiveTransaction& live);

}  // namespace assent::coordinator
