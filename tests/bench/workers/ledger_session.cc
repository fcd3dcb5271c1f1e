#include "tests/bench/workers/ledger_session.h"

#include <utility>

namespace assent::bench {

Result<std::unique_ptr<LedgerSession>> LedgerSession::Open(const House& house, Side side) {
  if (house.in_postgres.size() != 1) return InvalidArgument("this mode needs --branches 2");
  std::unique_ptr<LedgerSession> made(
      new LedgerSession(side == Side::kPostgres ? house.in_postgres.front() : house.in_mariadb));
  if (side == Side::kPostgres) {
    auto opened = Postgres::Open(made->ledger_.connect);
    if (!opened.ok()) return opened.status();
    Postgres* postgres = (made->postgres_ = *std::move(opened)).get();
    made->app_session_.emplace(
        postgres->backend_pid(),
        [postgres](const std::string& sql) { return postgres->Start(sql); },
        [postgres] { return postgres->WaitTold(); });
    return made;
  }
  auto opened = Mariadb::Open(made->ledger_.connect);
  if (!opened.ok()) return opened.status();
  Mariadb* mariadb = (made->mariadb_ = *std::move(opened)).get();
  made->app_session_.emplace(mariadb->connection_id(),
                             [mariadb](const std::string& sql) { return mariadb->Ask(sql); });
  made->app_session_->ReadPositions([] { return 0; });
  return made;
}

Status LedgerSession::Write(int64_t id, int64_t account) {
  const int64_t change = PostgresChange(id);
  if (mariadb_) {
    const Status updated = mariadb_->Update(-change, account);
    return updated.ok() ? mariadb_->Insert(id, account, -change) : updated;
  }
  Status status = postgres_->StartUpdate(change, account);
  if (status.ok()) status = postgres_->Wait();
  if (status.ok()) status = postgres_->StartInsert(id, account, change);
  return status.ok() ? postgres_->Wait() : status;
}

Status LedgerSession::Start(const std::vector<std::string>& statements) {
  std::string text;
  for (const std::string& sql : statements) {
    if (postgres_) {
      text += (text.empty() ? "" : "; ") + sql;
    } else if (const auto ran = mariadb_->Ask(sql); !ran.ok()) {
      return ran.status();
    }
  }
  return postgres_ ? postgres_->Start(text) : Ok();
}

}  // namespace assent::bench
