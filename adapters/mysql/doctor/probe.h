// The doctor's checks of required and recommended settings.
#pragma once

#include "adapters/mysql/connection/connection.h"
#include "adapters/mysql/replication/identity.h"
#include "adapters/resource_manager.h"

namespace assent::adapters::mysql {

// UNAVAILABLE if the connection is lost meanwhile.
Result<ProbeReport> RunProbe(Connection& connection, IdentityReader& identity,
                             const ConnectOptions& options);

}  // namespace assent::adapters::mysql
