// The table assent_names, in which a promoted branch records the gid for its local name, a local
// commit its marker (docs/internals/promotion.md), and any other branch its anchor. All functions
// take a connection of Purpose::kFinish, and wait at most a second for a lock: DDL on the table
// itself waits for the prepared branches.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "adapters/common/anchor.h"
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

// Those of `gids` that have a committed row. Each must be valid. None if the table is missing or
// not granted.
std::variant<std::set<std::string>, SqlError> ReadCommittedGids(
    Connection& connection, const std::vector<std::string>& gids);

// The uncommitted anchors of this run of the server whose `field` has one of `values`, which need
// no escaping. A branch that has just ended may be among them. None if the table is missing or not
// granted.
enum class AnchorField : uint8_t { kGid = 1, kSession = 3 };
std::variant<std::vector<SessionAnchor>, SqlError> ReadUncommittedAnchors(
    Connection& connection, AnchorField field, const std::vector<std::string>& values);

struct CommittedName {
  std::string name;
  std::string text;                    // A gid, a marker or an anchor.
  std::optional<CommitMarker> marker;  // If `text` is one.
  int64_t now = 0;                     // The server's time.
};
// At most `limit` committed rows that follow the name `after`, in order.
std::variant<std::vector<CommittedName>, SqlError> ReadCommittedNames(Connection& connection,
                                                                      const std::string& after,
                                                                      size_t limit);
// See DeleteRows. Returns false after an error.
bool DeleteNames(Connection& connection, const std::vector<std::string>& names);
bool CanDeleteNames(Connection& connection);

inline constexpr char kNamesFinding[] = "assent_names";

// Creates the table if this user may. Returns a finding unless the agent can use it.
std::optional<Finding> PrepareLocalNames(Connection& connection);

}  // namespace assent::adapters::mysql
