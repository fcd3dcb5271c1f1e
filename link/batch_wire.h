// The wire form of the parts of a Batch call.
#pragma once

#include "assent/v1/agent_link.pb.h"
#include "link/messages.h"

namespace assent::link {

void Fill(const BatchPart& from, v1::BatchPart* to);
void Fill(const BatchPartDone& from, v1::BatchPartDone* to);

// These skip a part with an invalid id. Its transaction then aborts at its deadline.
void ReadBatchParts(const v1::CoordinatorMessage& from, AgentOutput* to);
void ReadBatchParts(const v1::AgentMessage& from, AgentInput* to);

}  // namespace assent::link
