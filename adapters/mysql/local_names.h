// The table assent_names, in which a promoted branch records the gid for its local name
// (docs/internals/promotion.md). All functions take a connection of Purpose::kFinish.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <variant>

#include "adapters/mysql/connection.h"
#include "adapters/resource_manager.h"

namespace assent::adapters::mysql {

// The local names of the resource's promoted branches. It includes all that are open or prepared,
// and some that have committed. Empty if the table does not exist.
using LocalNames = std::map<std::string, Gid>;
std::variant<LocalNames, SqlError> ReadLocalNames(Connection& connection);

// Deletes the rows of committed branches for a limited time. Errors are ignored: the rows are
// harmless, and the next call tries again.
void DeleteCommittedNames(Connection& connection);

// Creates the table if this user may. Returns a finding unless the agent can use it.
std::optional<Finding> PrepareLocalNames(Connection& connection);

}  // namespace assent::adapters::mysql
