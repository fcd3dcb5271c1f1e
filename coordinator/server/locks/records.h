// Encodes the log records and the snapshot state of named locks. Read errors are DATA_LOSS.
#pragma once

#include "assent/v1/log_records.pb.h"
#include "base/status.h"
#include "coordinator/core/decision_table.h"

namespace assent::coordinator {

void Write(const LockChanges& record, v1::LogRecord* to);
Result<LockChanges> Read(const v1::LockChanges& from);
void WriteLocks(const DecisionTable::State& state, v1::TableSnapshot* to);
Status ReadLocks(const v1::TableSnapshot& from, DecisionTable::State* to);

}  // namespace assent::coordinator
