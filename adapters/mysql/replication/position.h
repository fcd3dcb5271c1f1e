// Reads the position of a server's binary log.
#pragma once

#include <string>

#include "adapters/mysql/connection/connection.h"
#include "base/status.h"

namespace assent::adapters::mysql {

// See ResourceManager::Position. On a connection of Purpose::kFinish.
Result<std::string> ReadPosition(Connection& connection);

}  // namespace assent::adapters::mysql
