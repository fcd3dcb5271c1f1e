// The votes of app-held branches. One query serves all of them, and also identifies the server and
// verifies that it is a primary.
#pragma once

#include <cstdint>
#include <string>
#include <unordered_map>
#include <vector>

#include "adapters/postgres/connection/connection.h"
#include "adapters/resource_manager.h"

namespace assent::adapters::postgres {

struct ListedBranch {
  Gid gid;
  uint64_t xid = 0;
  std::string database;
  bool in_this_database = false;
  bool may_end = false;  // This user may finish it, under the owner's role.
  std::string grant;     // The GRANT that would allow that.
};

struct LookupListing {
  ServerFacts server;
  std::string database;
  // The listed branches of the requested transactions, in all databases of the server.
  std::unordered_map<Gtrid, std::vector<ListedBranch>> listed;
};

// The query is prepared once per session, because planning it costs many times more than running
// it. It is then run for the requested transactions.
std::string PrepareLookUp(bool reads_wal);
std::string RunLookUp(const std::vector<AppHeldBranch>& branches);
LookupListing ReadLookupListing(const PgResult& result);

// Pure.
PrepareAnswer VoteOf(const AppHeldBranch& branch, const LookupListing& look,
                     const std::string& cluster, const std::string& resource);

}  // namespace assent::adapters::postgres
