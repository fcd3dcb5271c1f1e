// Derives the vote of an app-held branch from the server's listing. Pure.
#pragma once

#include <string>
#include <unordered_map>
#include <vector>

#include "adapters/mysql/connection/connection.h"
#include "adapters/resource_manager.h"

namespace assent::adapters::mysql {

// One listing, shared by all branches of a lookup.
struct LookupListing {
  std::string cluster;
  std::string resource;
  Evidence server;            // "id=<identity> gtid=0-4-17"
  std::string rights_remedy;  // Why app-held branches can't be finished; empty if they can.
  // The prepared branches of this cluster and resource, by transaction.
  std::unordered_map<Gtrid, std::vector<Gid>> listed;
};

PrepareAnswer VoteOf(const AppHeldBranch& branch, const LookupListing& look,
                     const ServerFacts& facts);

// The holder suffix (" app=holds"), with the session if it is known and relevant. Appended to the
// server's name, it forms the evidence of a vote.
Evidence SessionPart(const AppHeldBranch& branch, const ServerFacts& facts);

}  // namespace assent::adapters::mysql
