// The state that one node's log proves without a quorum. The last entries may never have been
// committed: a deposed leader can hold the DECIDE-C of a transaction that its successor has
// aborted. Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "coordinator/core/decision_table.h"

namespace assent::coordinator {

struct LoggedRecord {
  uint64_t index = 0;
  Term term = 0;
  Record record;
};

struct ProvenState {
  DecisionTable::State state;
  uint64_t committed = 0;             // The last entry that is known to be committed.
  std::vector<Decision> unconfirmed;  // In later entries, and not in `state`.
};

// Applies the committed records to the snapshot, and also the later records that are valid whether
// or not they were committed. `committed` is a lower bound, which the records themselves can raise.
ProvenState ProveState(DecisionTable::State snapshot, const std::vector<LoggedRecord>& records,
                       uint64_t committed);

}  // namespace assent::coordinator
