// Lists the prepared branches of a server. All functions take a connection of Purpose::kFinish.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "adapters/mysql/connection/connection.h"
#include "adapters/mysql/replication/primary.h"

namespace assent::adapters::mysql {

struct Listing {
  // Of any cluster and resource. Promoted branches appear only if they are of this resource.
  std::vector<Gid> gids;
  std::map<Gid, std::string> local_names;  // Of the promoted branches among `gids`.
  std::set<std::string> promoted;  // The local names of all promoted branches of this resource.
  // Describes a promoted branch whose gid is unknown. Any unlisted gid may be that branch.
  std::string unidentified;
  std::vector<std::string> trials;  // In the format of adapters/common/trial.h.
  // ---- Set only by ListAndCheckPrimary ----
  std::string executed;  // From ExecutedGtidsQuery; includes the GTIDs of these branches.
  Why why_not_primary;
};

std::variant<Listing, SqlError> ListPrepared(Connection& connection);
// Runs ListPrepared and then WhyNotPrimary, in one round trip unless a branch is promoted.
std::variant<Listing, SqlError> ListAndCheckPrimary(Connection& connection);

// The gid in a row of XA RECOVER, or nullopt if it is not known to be one of Assent's.
std::optional<Gid> GidOfListed(const Row& row, const ConnectOptions& options);

// The status for a listing that failed.
Status WhyNotListed(const SqlError& error, const std::string& user);
// UNAVAILABLE unless the checks found a writable primary.
Status RequirePrimary(const Why& why_not_primary);

}  // namespace assent::adapters::mysql
