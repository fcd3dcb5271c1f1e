// The SqlSession of MySQL and MariaDB.
#pragma once

#include <memory>
#include <variant>

#include "adapters/resource_manager.h"

namespace assent::adapters::mysql {

std::variant<std::unique_ptr<SqlSession>, WorkError> OpenSqlSession(const ConnectOptions& options);

}  // namespace assent::adapters::mysql
