// Tests a live MySQL or MariaDB server.
#pragma once

#include <memory>
#include <optional>

#include "adapters/mysql/connection/connection.h"
#include "adapters/resource_manager.h"

namespace assent::adapters::mysql {

// See ResourceManager::Examine. `connection` has Purpose::kFinish and was opened with `options`,
// whose timeouts apply to each step. `refused`: why the connection has no default database.
Result<Examination> Examine(std::unique_ptr<Connection> connection, const ConnectOptions& options,
                            const std::optional<WorkError>& refused);

}  // namespace assent::adapters::mysql
