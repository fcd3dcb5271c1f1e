// The connections of one worker, with the client libraries that the adapters use and the statements
// of a transfer prepared at the servers.
#pragma once

#include <libpq-fe.h>
#include <mysql_connection.h>

#include <cppconn/prepared_statement.h>
#include <cppconn/statement.h>

#include <cstdint>
#include <initializer_list>
#include <memory>
#include <string>
#include <vector>

#include "adapters/resource_manager.h"
#include "base/status.h"
#include "tests/bench/workers/worker.h"

namespace assent::bench {

// One request at a time: a Start, then a Wait. Not thread-safe.
class Postgres {
 public:
  static Result<std::unique_ptr<Postgres>> Open(const adapters::ConnectOptions& options);
  ~Postgres() { PQfinish(connection_); }
  Postgres(const Postgres&) = delete;
  Postgres& operator=(const Postgres&) = delete;

  // Each sends a request and does not wait for its answer.
  Status Start(const std::string& sql);
  Status StartUpdate(int64_t change, int64_t account);
  Status StartInsert(int64_t id, int64_t account, int64_t change);
  // The first field of the result, or "".
  Result<std::string> WaitTold();
  Status Wait() { return WaitTold().status(); }

  std::string database() const { return PQdb(connection_); }
  uint64_t backend_pid() const { return static_cast<uint64_t>(PQbackendPID(connection_)); }

 private:
  explicit Postgres(PGconn* connection) : connection_(connection) {}
  Status Prepare(const char* name, const char* sql);
  Status StartPrepared(const char* name, std::initializer_list<int64_t> parameters);
  Status Error(const std::string& doing) const;

  PGconn* const connection_;
};

// Each call waits for its answer. Not thread-safe.
class Mariadb {
 public:
  static Result<std::unique_ptr<Mariadb>> Open(const adapters::ConnectOptions& options);

  Status Run(const std::string& sql);
  // The first field of its result, or "" if it has none.
  Result<std::string> Ask(const std::string& sql);
  Status Update(int64_t change, int64_t account);
  Status Insert(int64_t id, int64_t account, int64_t change);

  uint64_t connection_id() const { return connection_id_; }

 private:
  Mariadb() = default;

  std::unique_ptr<sql::Connection> connection_;
  std::unique_ptr<sql::Statement> statement_;
  std::unique_ptr<sql::PreparedStatement> update_;
  std::unique_ptr<sql::PreparedStatement> insert_;
  uint64_t connection_id_ = 0;
};

// One connection to each of the databases. They run each step concurrently, without a thread:
// PostgreSQL gets its request, MariaDB runs the same step, and then PostgreSQL's result is read.
class Sessions {
 public:
  static Result<Sessions> Open(const House& house);

  // In the order of House::in_postgres.
  const std::vector<std::unique_ptr<Postgres>>& postgres() const { return postgres_; }
  Mariadb& mariadb() { return *mariadb_; }

  // `start` starts a request in one PostgreSQL database, and `run` runs one in MariaDB. Returns an
  // error if any request fails.
  template <typename Start, typename Run>
  Status All(const Start& start, const Run& run) {
    for (const auto& postgres : postgres_) {
      Status started = start(*postgres);
      if (!started.ok()) return started;
    }
    Status in_mariadb = run();
    for (const auto& postgres : postgres_) {
      if (Status ended = postgres->Wait(); !ended.ok()) return ended;
    }
    return in_mariadb;
  }

  // Runs the statements of a transfer. Every session must already be in its transaction.
  Status Work(int64_t id, int64_t account);

 private:
  explicit Sessions(const House& house) : house_(house) {}

  const House& house_;
  std::vector<std::unique_ptr<Postgres>> postgres_;
  std::unique_ptr<Mariadb> mariadb_;
};

}  // namespace assent::bench
