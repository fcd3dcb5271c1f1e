// Encodes the log records and the snapshot state of groups. Read errors are DATA_LOSS.
#pragma once

#include "assent/v1/log_records.pb.h"
#include "base/status.h"
#include "coordinator/core/decision_table.h"

namespace assent::coordinator {

void Write(const MoreGroups& record, v1::LogRecord* to);
void Write(const OpenGroups& record, v1::LogRecord* to);
void Write(const KeysMoved& record, v1::LogRecord* to);
void Write(const GroupNote& record, v1::LogRecord* to);
void Write(const RecordSetRaised& record, v1::LogRecord* to);
Result<MoreGroups> Read(const v1::MoreGroups& from);
Result<GroupLayout> Read(const v1::GroupLayout& from);
Result<KeysMoved> Read(const v1::KeysMoved& from);
Result<GroupNote> Read(const v1::GroupNote& from);
void WriteGroups(const DecisionTable::State& state, v1::TableSnapshot* to);
Status ReadGroups(const v1::TableSnapshot& proto, DecisionTable::State* state);

}  // namespace assent::coordinator
