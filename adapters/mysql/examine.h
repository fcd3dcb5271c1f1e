// Tries a MySQL or MariaDB for real.
#pragma once

#include <memory>
#include <optional>

#include "adapters/mysql/connection.h"
#include "adapters/mysql/succession.h"
#include "adapters/resource_manager.h"

namespace assent::adapters::mysql {

// See ResourceManager::Examine. On a connection of Purpose::kFinish, opened with these options;
// their time limits are those of one step. `refused`: why the connection has no default database.
Result<Examination> Examine(std::unique_ptr<Connection> connection, Succession& succession,
                            const ConnectOptions& options, const std::optional<WorkError>& refused);

}  // namespace assent::adapters::mysql
