// Builds the TransactionView of a live or finishing transaction.
#pragma once

#include "coordinator/server/state/node.h"
#include "coordinator/server/transactions/finishing_transactions.h"
#include "coordinator/server/transactions/live_transactions.h"

namespace assent::coordinator {

ViewState StateOf(const LiveTransaction& live);
ViewState StateOf(const FinishingTransactions::Transaction& finishing);

TransactionView ViewOf(const Node& node, const LiveTransaction& live);
// `all` contains the transaction.
TransactionView ViewOf(const Node& node, const FinishingTransactions& all,
                       const FinishingTransactions::Transaction& finishing);

}  // namespace assent::coordinator
