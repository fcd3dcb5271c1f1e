// Encodes the record HISTORY and the snapshot state of histories. Read errors are DATA_LOSS.
#pragma once

#include "assent/v1/log_records.pb.h"
#include "coordinator/core/decision_table.h"

namespace assent::coordinator {

void Write(const HistoryChange& record, v1::LogRecord* to);
Result<HistoryChange> Read(const v1::HistoryChange& proto);

void WriteHistories(const Histories& histories, v1::TableSnapshot* proto);
// After the catalog.
Status ReadHistories(const v1::TableSnapshot& proto, DecisionTable::State* state);

}  // namespace assent::coordinator
