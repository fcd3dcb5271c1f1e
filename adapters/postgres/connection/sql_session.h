// The SqlSession of PostgreSQL.
#pragma once

#include <memory>
#include <variant>

#include "adapters/resource_manager.h"

namespace assent::adapters::postgres {

// Its search_path is pg_catalog, so statements must qualify all other names.
std::variant<std::unique_ptr<SqlSession>, WorkError> OpenSqlSession(const ConnectOptions& options);

}  // namespace assent::adapters::postgres
