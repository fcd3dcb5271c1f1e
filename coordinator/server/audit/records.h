// Encodes the log records and the snapshot state of the audit log. Read errors are DATA_LOSS.
#pragma once

#include "assent/v1/log_records.pb.h"
#include "base/status.h"
#include "coordinator/core/decision_table.h"

namespace assent::coordinator {

void Write(const acts::Act& record, v1::LogRecord* to);
void WriteActs(const DecisionTable::State& state, v1::TableSnapshot* to);
Status ReadActs(const v1::TableSnapshot& from, AuditState* to);

}  // namespace assent::coordinator
