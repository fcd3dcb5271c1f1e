// Restores a group from a backup of its state (docs/internals/protocols.md 1.1, 4.3 and 14.9).
// Pure.
#pragma once

#include <cstdint>

#include "base/status.h"
#include "coordinator/core/decision_table.h"

namespace assent::coordinator {

// The initial state of the restored group. The backup's decisions, heuristic outcomes and
// idempotency keys are kept, each under the incarnation that issued its gtrid. The group gets the
// new `incarnation`, which has no decisions yet. Successive restores accumulate.
//
// Returns FAILED_PRECONDITION if the backup has no group, and INVALID_ARGUMENT if `incarnation` is
// 0 or the group has already used it.
Result<DecisionTable::State> RestoredState(DecisionTable::State backup, uint64_t incarnation);

// The number of committed transactions in `state`, of all incarnations, including unfinished ones.
uint64_t CountDecisions(const DecisionTable::State& state);

}  // namespace assent::coordinator
