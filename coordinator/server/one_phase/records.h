// The encoding of the records of one-phase commit.
#pragma once

#include "assent/v1/log_records.pb.h"
#include "coordinator/core/one_phase_outcomes.h"

namespace assent::coordinator {

void Write(const OnePhaseFrom& record, v1::LogRecord* to);
void Write(const OnePhaseEnds& record, v1::LogRecord* to);
OnePhaseEnds Read(const v1::OnePhaseEnds& from);

void WriteOnePhase(const OnePhaseOutcomes& state, v1::TableSnapshot* to);
OnePhaseOutcomes ReadOnePhase(const v1::TableSnapshot& from);

}  // namespace assent::coordinator
