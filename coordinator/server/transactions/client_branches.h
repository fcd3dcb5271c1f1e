// Branches that clients register at the coordinator, without a call to an agent.
#pragma once

#include "coordinator/server/transactions/live_transactions.h"

namespace assent::coordinator {

// Everything about the branch except its gid and its holder.
BegunBranch Describe(const Node& node, const BranchAsked& asked);

// The transaction must be active.
Answer<AddBranchAnswer> AddBranch(Node& node, LiveTransactions& live, const AddBranchCall& call);

}  // namespace assent::coordinator
