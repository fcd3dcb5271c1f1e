// FinishSession::OpenSessions and EndSession on MariaDB and MySQL.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "adapters/common/anchor.h"
#include "adapters/mysql/connection/connection.h"
#include "adapters/mysql/finish/listing.h"
#include "adapters/resource_manager.h"

namespace assent::adapters::mysql {

// For one call, on a connection of Purpose::kFinish.
class SessionFinder {
 public:
  SessionFinder(Connection& connection, const ConnectOptions& options)
      : connection_(connection), options_(options) {}

  Result<std::vector<branch::OpenSession>> Read(const std::vector<AppHeldBranch>& suspects);
  Result<bool> End(const branch::OpenSession& session);

 private:
  using Sessions = std::map<std::string, branch::OpenSession>;  // By id.

  Result<Listing> Prepared();  // With sorted gids.
  Result<std::vector<Row>> QueryIfPermitted(const std::string& sql);
  Result<Sessions> Transactions();
  Result<std::map<Gid, std::string>> ShownBranches(const std::map<Gid, std::string>& local_names);
  Result<std::vector<SessionAnchor>> Anchors(const Sessions& sessions);
  // `name` is the branch's local name, or empty.
  Result<bool> Exists(const Gid& gid, const std::string& name);

  Connection& connection_;
  const ConnectOptions& options_;
};

}  // namespace assent::adapters::mysql
