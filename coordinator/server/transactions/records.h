// Encodes the log records and the snapshot state of transactions. Read errors are DATA_LOSS.
#pragma once

#include "assent/v1/log_records.pb.h"
#include "base/status.h"
#include "coordinator/core/decision_table.h"

namespace assent::coordinator {

void Write(const Decision& record, v1::LogRecord* to);
void Write(const End& record, v1::LogRecord* to);
void Write(const Heuristic& record, v1::LogRecord* to);
void Write(const ForgetHeuristic& record, v1::LogRecord* to);
void Write(const QuorumBegin& record, v1::LogRecord* to);
void Write(const QuorumAsked& record, v1::LogRecord* to);
void Write(const AbortDecision& record, v1::LogRecord* to);
Result<Decision> Read(const v1::DecideCommit& from);
Result<End> Read(const v1::End& from);
Result<Heuristic> Read(const v1::Heuristic& from);
Result<ForgetHeuristic> Read(const v1::ForgetHeuristic& from);
Result<QuorumBegin> Read(const v1::QuorumBegin& from);
Result<QuorumAsked> Read(const v1::QuorumAsked& from);
Result<AbortDecision> Read(const v1::DecideAbort& from);
void WriteTransactions(const DecisionTable::State& state, v1::TableSnapshot* to);
Status ReadTransactions(const v1::TableSnapshot& proto, DecisionTable::State* state);

}  // namespace assent::coordinator
