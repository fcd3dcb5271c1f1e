// Lists the prepared branches of a server. All functions take a connection of Purpose::kFinish.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "adapters/mysql/connection/connection.h"
#include "adapters/mysql/finish/local_names.h"
#include "adapters/mysql/replication/primary.h"

namespace assent::adapters::mysql {

// The most XIDs in the text of a finding.
inline constexpr size_t kXidsNamedMax = 5;

// Prepared transactions with a local name, but neither a gid nor a commit marker. Any unlisted gid
// may be one of them.
struct Unidentified {
  std::set<std::string> names;
  std::string reason;

  bool empty() const { return names.empty(); }
  // Describes the first one. Requires !empty().
  std::string Text(const std::string& resource) const;
};

struct Listing {
  // Of any cluster and resource. Promoted branches appear only if they are of this resource.
  std::vector<Gid> gids;
  std::map<Gid, std::string> local_names;       // Of the promoted branches among `gids`.
  std::set<std::string> names;                  // All local names of this resource.
  std::map<std::string, CommitMarker> markers;  // Of the local commits among `names`.
  Unidentified unidentified;
  std::vector<std::string> trials;  // In the format of adapters/common/trial.h.
  // ---- Set only by ListAndCheckPrimary ----
  std::string executed;  // From ExecutedGtidsQuery; includes the GTIDs of these branches.
  Why why_not_primary;
};

std::variant<Listing, SqlError> ListPrepared(Connection& connection);
// Runs ListPrepared and then WhyNotPrimary, in one round trip unless a local name is listed.
std::variant<Listing, SqlError> ListAndCheckPrimary(Connection& connection);

// Removes the transactions that end within a short wait. On a busy MariaDB server, every listing
// may include local commits of users who can't write a marker.
void DropShortLived(Connection& connection, Unidentified* unidentified);

// The XIDs of this resource's branches and local transactions, as SQL. Reads no table.
Result<std::set<std::string>> ListOwnXids(Connection& connection);

// The gid in a row of XA RECOVER, or nullopt if it is not known to be one of Assent's.
std::optional<Gid> GidOfListed(const Row& row, const ConnectOptions& options);

// The status for a listing that failed.
Status WhyNotListed(const SqlError& error, const std::string& user);
// UNAVAILABLE unless the checks found a writable primary.
Status RequirePrimary(const Why& why_not_primary);

}  // namespace assent::adapters::mysql
