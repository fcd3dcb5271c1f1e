// Reads PostgreSQL's lock waits, for sessions and for prepared branches. That needs no privilege.
#pragma once

#include <vector>

#include "adapters/postgres/connection/connection.h"
#include "adapters/resource_manager.h"

namespace assent::adapters::postgres {

// See FinishSession.
Result<std::vector<branch::LockWait>> ReadLockWaits(Connection& connection);
Status EndLockWait(Connection& connection, const branch::LockWait& wait);

}  // namespace assent::adapters::postgres
