// PostgreSQL aborts a transaction only after two read-write conflicts in a row. The guard supplies
// the first: it is a prepared transaction that has read the table into which each branch inserts.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <utility>

#include "adapters/postgres/connection/connection.h"
#include "base/clock.h"

namespace assent::adapters::postgres {

// Rolls the guard back if no other session keeps it open, and no branch uses it.
void DropGuardIfUnused(Connection& connection, const std::string& gid);

// pg_dump reads every table, but older agents granted only INSERT on theirs. Adds the grant, or a
// finding if the database's owner lacks it and this user may not grant it. Only for a primary.
Status MakeOrderTableReadable(Connection& connection, ProbeReport* report);

class PostgresOrderGuard final : public OrderGuard {
 public:
  PostgresOrderGuard(std::unique_ptr<Connection> connection, std::string user)
      : connection_(std::move(connection)), user_(std::move(user)) {}
  ~PostgresOrderGuard() override;

  Result<bool> IsInstalled() override;
  Status Install() override;
  Status CheckRecovered() override;
  Status Renew() override;

 private:
  Result<PgResult> Run(const std::string& sql);
  Status Replace();
  void CloseAllBut(size_t newest);

  const std::unique_ptr<Connection> connection_;
  const std::string user_;
  std::string run_;               // The server's run. Empty until recovered branches have ended.
  std::string database_;          // The database's OID.
  std::deque<std::string> open_;  // Gids, oldest first.
  MonotonicTime replaced_at_{};
  Duration period_{};
};

}  // namespace assent::adapters::postgres
