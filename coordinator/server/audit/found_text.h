// Describes the state before an operator action, for the audit log.
#pragma once

#include <string>

#include "coordinator/core/transactions/transaction_view.h"
#include "txlog/decision_log.h"

namespace assent::coordinator {

// "committed, label \"order\": bank_pg.000.0001 heuristic rollback".
std::string FoundText(const TransactionView& view);
// "node 1 (leads), node 2, node 3 (no vote)".
std::string FoundText(const txlog::Group& group);
// Marks `found` if the operator has overridden a safety check.
std::string WithForce(bool force, const std::string& found);

}  // namespace assent::coordinator
