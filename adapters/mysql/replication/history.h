// Checks a MariaDB or MySQL server against the history of its resource (docs/internals/history.md).
#pragma once

#include <string>

#include "adapters/mysql/connection/connection.h"
#include "adapters/mysql/replication/gtid.h"
#include "adapters/mysql/replication/identity.h"
#include "adapters/mysql/replication/succession.h"
#include "base/types/history.h"

namespace assent::adapters::mysql {

history::Stamp StampAt(const ServerFacts& facts, const ConnectOptions& options, std::string gtid);

// For one session. Not thread-safe.
class HistoryCheck {
 public:
  HistoryCheck(Connection& connection, IdentityReader& identity, Succession& succession,
               const ConnectOptions& options)
      : connection_(connection), identity_(identity), succession_(succession), options_(options) {}

  Result<history::Report> Run(const history::Query& query);

 private:
  Status Describe(const history::Query& query, history::Report* report);
  // Sets `row`, and `table_problem` if there is one.
  Status ReadRow(const history::Query& query, history::Report* report);
  Status WriteRow(const history::Query& query, history::Report* report);
  Status ProbeAll(const history::Query& query, const ServerLog& log, history::Report* report);

  Connection& connection_;
  IdentityReader& identity_;
  Succession& succession_;
  const ConnectOptions& options_;
  bool missing_ = false;         // The table assent_history does not exist.
  bool may_not_create_ = false;  // Only a new session sees a grant on the database.
};

}  // namespace assent::adapters::mysql
