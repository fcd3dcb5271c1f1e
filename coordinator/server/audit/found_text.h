// What an operator's act met, in words: for the record of it.
#pragma once

#include <string>

#include "coordinator/core/transaction_view.h"
#include "txlog/decision_log.h"

namespace assent::coordinator {

// "committed, label \"order\": bank_pg.000.0001 heuristic rollback".
std::string FoundText(const TransactionView& view);
// "node 1 (leads), node 2, node 3 (no vote)".
std::string FoundText(const txlog::Group& group);
// One of the above, marked if the operator has switched a guard off.
std::string WithForce(bool force, const std::string& found);

}  // namespace assent::coordinator
