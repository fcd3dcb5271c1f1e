// The table assent_names, in which a promoted branch records the gid for its local name, and a
// local commit its marker (docs/internals/promotion.md). All functions take a connection of
// Purpose::kFinish, and wait at most a second for a lock: DDL on the table itself waits for the
// prepared branches.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>

#include "adapters/mysql/connection/connection.h"
#include "adapters/resource_manager.h"

namespace assent::adapters::mysql {

// Proves that a transaction is local, and that its application has requested the commit. It is
// stored in place of a gid, as "local SERVER_ID CONNECTION_ID UNIX_TIME RUN".
struct CommitMarker {
  uint64_t server_id = 0;
  uint64_t connection_id = 0;
  int64_t time = 0;
  // ServerFacts::server_started, as UUID_SHORT() encodes it: every 2^24 calls add a second.
  int64_t run = 0;
};

// An agent completes another server's commit only up to this age.
inline constexpr std::chrono::seconds kInheritedAgeMax{300};

// By local name.
struct LocalNames {
  std::map<std::string, Gid> gids;  // Of this resource.
  std::map<std::string, CommitMarker> markers;
};
// Includes uncommitted rows. Each name must satisfy IsLocalName.
std::variant<LocalNames, SqlError> ReadLocalNames(Connection& connection,
                                                  const std::set<std::string>& names);

// The latest CommitMarker::run of this server, or 0. Includes uncommitted rows.
std::variant<int64_t, SqlError> ReadLatestRun(Connection& connection, uint64_t server_id);

// Deletes the rows of committed branches for a limited time. For ReadLatestRun, it keeps the latest
// marker of a server if its run is recent, or later than that of a `prepared` marker. Returns only
// an error in reading the table: the rows are harmless, and the next call tries again.
std::optional<SqlError> DeleteCommittedNames(Connection& connection,
                                             const std::map<std::string, CommitMarker>& prepared);

inline constexpr char kNamesFinding[] = "assent_names";

// Creates the table if this user may. Returns a finding unless the agent can use it.
std::optional<Finding> PrepareLocalNames(Connection& connection);

}  // namespace assent::adapters::mysql
