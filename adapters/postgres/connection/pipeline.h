// Sends statements together and reads their results in order, so that a branch costs one round trip
// instead of one per statement. After the first failure, the server skips the rest.
#pragma once

#include <cstddef>
#include <deque>
#include <string>
#include <unordered_map>

#include "adapters/postgres/connection/connection.h"

namespace assent::adapters::postgres {

// Belongs to one connection, and must not outlive it. No other query may run on the connection
// between Send and End.
class Pipeline {
 public:
  explicit Pipeline(Connection& connection) : connection_(connection) {}

  // Adds a statement that the server parses each time. All application statements are sent this
  // way: a prepared one would keep the parameter types and literal values from when it was parsed.
  void Add(const std::string& sql, const Parameters& parameters);
  // One of the adapter's own statements, which stays prepared at the server.
  void AddStep(const std::string& sql);
  // Sends the added statements. Returns false if the connection is lost. With `prepares`, results
  // are awaited as in Connection::RunPrepare, because the server buffers them until the end.
  bool Send(bool prepares);

  // The result of the next statement. After a Failure, only End is useful.
  Outcome<PgResult> Next();
  // Discards the remaining results. The connection is then idle, or lost.
  void End();

  // Notes that the server no longer has the prepared statements.
  void Forget();
  // Whether so many statements are prepared that DEALLOCATE ALL and Forget are due.
  bool full() const { return names_.size() >= kNamesMax; }

  static constexpr size_t kNamesMax = 100;

 private:
  struct Asked {
    std::string preparing;  // The SQL being prepared; empty for an execution.
  };
  // Returns false, and drops the connection, if libpq refused the request.
  bool Sent(int answer);
  // Enters pipeline mode if necessary. Null: the connection is lost.
  pg_conn* Filling();

  Connection& connection_;
  std::unordered_map<std::string, std::string> names_;  // Of the prepared statements, by SQL.
  size_t last_name_ = 0;
  bool filling_ = false;  // Statements were added and not yet sent.
  bool open_ = false;     // Results are pending.
  bool prepares_ = false;
  std::deque<Asked> asked_;
};

}  // namespace assent::adapters::postgres
