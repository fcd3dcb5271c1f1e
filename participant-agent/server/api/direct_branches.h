// Open and Execute over direct connections.
#pragma once

#include "base/direct/server.h"
#include "participant-agent/server/state/events.h"

namespace assent::agent {

// For DIRECT_PURPOSE_BRANCHES. `driver` must outlive the connections.
direct::MakeHandler DirectBranches(EventInbox& driver);

}  // namespace assent::agent
