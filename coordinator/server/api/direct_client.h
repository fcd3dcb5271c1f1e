// The calls of one client process over a direct connection.
#pragma once

#include <memory>

#include "base/direct/server.h"
#include "coordinator/server/api/entry_point.h"

namespace assent::coordinator {

// For DIRECT_PURPOSE_TRANSACTIONS. `entry` must outlive the connections.
direct::MakeHandler DirectClients(const EntryPoint& entry);

}  // namespace assent::coordinator
