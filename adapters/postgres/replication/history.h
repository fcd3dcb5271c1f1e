// Checks a PostgreSQL server against the history of its resource (docs/internals/history.md).
#pragma once

#include <string>

#include "adapters/postgres/connection/connection.h"
#include "adapters/postgres/replication/vote_positions.h"
#include "base/types/history.h"

namespace assent::adapters::postgres {

// Has no position if `lsn` is unknown.
history::Stamp StampAt(const Connection& connection, const ServerFacts& server, uint64_t lsn);

// For one session. Not thread-safe.
class HistoryCheck {
 public:
  HistoryCheck(Connection& connection, VotePositions& positions, std::string resource)
      : connection_(connection), positions_(positions), resource_(std::move(resource)) {}

  // `server` was read after the query arrived, and is a primary.
  Result<history::Report> Run(const history::Query& query, const ServerFacts& server);

 private:
  // Sets `row`, and `table_problem` if there is one.
  Status ReadRow(const history::Query& query, history::Report* report);
  Status CreateTable();
  Status ProbeAll(const history::Query& query, const ServerFacts& server, history::Report* report);

  Connection& connection_;
  VotePositions& positions_;
  const std::string resource_;
  bool has_schema_ = false;
  bool creatable_ = false;  // The table is missing, and this user may create it safely.
};

}  // namespace assent::adapters::postgres
