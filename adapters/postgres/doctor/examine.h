// Tests a live PostgreSQL server.
#pragma once

#include <memory>

#include "adapters/postgres/connection/connection.h"
#include "adapters/resource_manager.h"

namespace assent::adapters::postgres {

// See ResourceManager::Examine. `connection` has Purpose::kFinish and was opened with `options`,
// whose timeouts apply to each step.
Result<Examination> Examine(std::unique_ptr<Connection> connection, const ConnectOptions& options);

}  // namespace assent::adapters::postgres
