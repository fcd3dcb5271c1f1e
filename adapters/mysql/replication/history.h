// Checks a MariaDB or MySQL server against the history of its resource (docs/internals/history.md).
#pragma once

#include <map>
#include <optional>
#include <string>

#include "adapters/mysql/connection/connection.h"
#include "adapters/mysql/replication/gtid.h"
#include "adapters/mysql/replication/identity.h"
#include "base/types/history.h"

namespace assent::adapters::mysql {

history::Stamp StampAt(const ServerFacts& facts, const ConnectOptions& options, std::string gtid);

// By MarkName. Empty if the table is missing or not granted; unset after any other error.
using MarkRows = std::map<std::string, history::Mark>;
std::optional<MarkRows> ReadAllMarks(Connection& connection);

// For one session. Not thread-safe.
class HistoryCheck {
 public:
  HistoryCheck(Connection& connection, IdentityReader& identity, const ConnectOptions& options)
      : connection_(connection), identity_(identity), options_(options) {}

  Result<history::Report> Run(const history::Query& query);

 private:
  Status Describe(history::Report* report);
  // Sets `row`, and `table_problem` if there is one.
  Status ReadRow(const history::Query& query, history::Report* report);
  void ChooseProof(history::Report* report);
  Status WriteRow(const history::Query& query, history::Report* report);
  Status ProbeAll(const history::Query& query, const ServerLog& log, history::Report* report);

  Connection& connection_;
  IdentityReader& identity_;
  const ConnectOptions& options_;
  bool missing_ = false;         // The table assent_history does not exist.
  bool may_not_create_ = false;  // Only a new session sees a grant on the database.
};

}  // namespace assent::adapters::mysql
