// One connection to one database of a transfer, with the same interface for every kind.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/bench/workers/sessions.h"

namespace assent::bench {

enum class Side : uint8_t { kPostgres, kMariadb };  // kMariadb includes MySQL.

// Not thread-safe.
class LedgerSession {
 public:
  static Result<std::unique_ptr<LedgerSession>> Open(const House& house, Side side);

  const Ledger& ledger() const { return ledger_; }
  const client::AppSession& app_session() const { return *app_session_; }
  // This database's part of a transfer.
  Status Write(int64_t id, int64_t account);
  // PostgreSQL gets the statements as one text, and runs them until Wait. The others run them now.
  Status Start(const std::vector<std::string>& statements);
  Status Wait() { return postgres_ ? postgres_->Wait() : Ok(); }

 private:
  explicit LedgerSession(const Ledger& ledger) : ledger_(ledger) {}

  const Ledger& ledger_;
  std::unique_ptr<Postgres> postgres_;
  std::unique_ptr<Mariadb> mariadb_;
  std::optional<client::AppSession> app_session_;
};

}  // namespace assent::bench
