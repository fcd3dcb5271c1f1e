// FinishSession::OpenSessions and EndSession on MariaDB and MySQL.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "adapters/mysql/connection.h"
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

  Result<std::vector<Gid>> Prepared();
  Result<std::vector<Row>> QueryIfPermitted(const std::string& sql);
  Status ReadPromoted();
  Result<Sessions> Transactions();
  Result<std::map<Gid, std::string>> ShownBranches();
  Result<bool> Exists(const Gid& gid);

  Connection& connection_;
  const ConnectOptions& options_;
  // Of promoted branches.
  std::map<std::string, Gid> gids_by_name_;
  std::map<Gid, std::string> names_by_gid_;
};

}  // namespace assent::adapters::mysql
