// Runs the part of a Batch call that a coordinator has relayed, as a call of Open by the same
// caller.
#pragma once

#include "participant-agent/server/api/admission.h"

namespace assent::agent {

// For the driver thread, on which `done` runs once.
void RunBatchPart(Gate gate, const link::BatchPart& part,
                  const std::function<void(link::BatchPartDone)>& done);

}  // namespace assent::agent
