// The table assent_names, in which a promoted branch records the gid for its local name
// (docs/internals/promotion.md). All functions take a connection of Purpose::kFinish, and wait at
// most a second for a lock: DDL on the table itself waits for the prepared branches.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <variant>

#include "adapters/mysql/connection/connection.h"
#include "adapters/resource_manager.h"

namespace assent::adapters::mysql {

// The gids of the resource by local name, including those of uncommitted rows.
using LocalNames = std::map<std::string, Gid>;
std::variant<LocalNames, SqlError> ReadLocalNames(Connection& connection);

// Deletes the rows of committed branches for a limited time. Errors are ignored: the rows are
// harmless, and the next call tries again.
void DeleteCommittedNames(Connection& connection);

// Creates the table if this user may. Returns a finding unless the agent can use it.
std::optional<Finding> PrepareLocalNames(Connection& connection);

}  // namespace assent::adapters::mysql
