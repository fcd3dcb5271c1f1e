// The calls of one client process over a direct connection.
#pragma once

#include <memory>

#include "base/direct/server.h"
#include "coordinator/server/driver/drivers.h"

namespace assent::coordinator {

// For DIRECT_PURPOSE_TRANSACTIONS. `drivers` must outlive the connections.
direct::MakeHandler DirectClients(Drivers& drivers);

}  // namespace assent::coordinator
