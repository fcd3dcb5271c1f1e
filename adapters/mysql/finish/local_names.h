// The table assent_names, in which a promoted branch records the gid for its local name, and a
// local commit its marker (docs/internals/promotion.md). All functions take a connection of
// Purpose::kFinish, and wait at most a second for a lock: DDL on the table itself waits for the
// prepared branches.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>

#include "adapters/mysql/connection/connection.h"
#include "adapters/resource_manager.h"

namespace assent::adapters::mysql {

// Proves that a transaction is local, and that its application has requested the commit. It is
// stored in place of a gid, as "local SERVER_ID CONNECTION_ID UNIX_TIME".
struct CommitMarker {
  uint64_t server_id = 0;
  uint64_t connection_id = 0;
  int64_t time = 0;
};

// By local name.
struct LocalNames {
  std::map<std::string, Gid> gids;  // Of this resource.
  std::map<std::string, CommitMarker> markers;
};
// Includes uncommitted rows. Each name must satisfy IsLocalName.
std::variant<LocalNames, SqlError> ReadLocalNames(Connection& connection,
                                                  const std::set<std::string>& names);

// Deletes the rows of committed branches for a limited time. Errors are ignored: the rows are
// harmless, and the next call tries again.
void DeleteCommittedNames(Connection& connection);

// Creates the table if this user may. Returns a finding unless the agent can use it.
std::optional<Finding> PrepareLocalNames(Connection& connection);

}  // namespace assent::adapters::mysql
