// Open and Execute over direct connections.
#pragma once

#include "base/direct/server.h"
#include "participant-agent/server/api/admission.h"

namespace assent::agent {

// For DIRECT_PURPOSE_BRANCHES. `gate` must outlive the connections.
direct::MakeHandler DirectBranches(Gate gate);

}  // namespace assent::agent
