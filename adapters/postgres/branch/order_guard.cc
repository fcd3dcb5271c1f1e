#include "adapters/postgres/branch/order_guard.h"

#include <algorithm>

#include "adapters/common/commit_order.h"
#include "adapters/common/tables.h"
#include "adapters/postgres/doctor/setup.h"
#include "base/concat.h"
#include "base/mutant.h"
#include "base/random.h"

namespace assent::adapters::postgres {

namespace {

// An old guard keeps dead row versions. Once they fill a page, updates need new index entries,
// which conflict with every reader of that index page. So guards are replaced faster under load.
constexpr int64_t kBranchesPerGuard = 24;
constexpr std::chrono::milliseconds kGuardPeriodMax{200};

std::string GuardLock(std::string_view function, std::string_view lock_class,
                      const std::string& gid) {
  return Concat({function, "(", lock_class, ", ", gid.substr(gid.rfind(':') + 1), ")"});
}

}  // namespace

void DropGuardIfUnused(Connection& connection, const std::string& gid) {
  if (gid.find_first_not_of("0123456789abcdef:", kGuardPrefix.size()) != std::string::npos) return;
  const auto answer = connection.Run(
      Concat({"SELECT CASE WHEN ",
              GuardLock("pg_try_advisory_xact_lock_shared", kGuardOpenClass, gid), " THEN ",
              MutantOn(Mutant::kGuardDroppedEarly)
                  ? "true"
                  : GuardLock("pg_try_advisory_xact_lock", kGuardUsedClass, gid),
              " END"}));
  const auto* unused = std::get_if<PgResult>(&answer);
  // After a failure, the next recovery scan tries again.
  if (unused != nullptr && unused->IsTrue(0, 0)) connection.Run("ROLLBACK PREPARED '" + gid + "'");
}

Status MakeOrderTableReadable(Connection& connection, ProbeReport* report) {
  // Unlike to_regclass, this needs no privilege on the schema.
  const auto answer = connection.Run(
      "SELECT has_table_privilege('public', t.oid, 'INSERT')"
      " AND has_table_privilege(t.oid, 'SELECT WITH GRANT OPTION'),"
      " has_table_privilege(datdba, t.oid, 'SELECT') FROM pg_class t, pg_database"
      " WHERE relnamespace = to_regnamespace('assent_guard') AND relname = 'commit_order'"
      " AND datname = current_database() AND NOT has_table_privilege('public', t.oid, 'SELECT')");
  // Transactions work without access to these catalogs.
  if (const auto* failure = std::get_if<Failure>(&answer)) {
    return failure->lost ? Unavailable(failure->Text()) : Ok();
  }
  const auto& table = std::get<PgResult>(answer);
  if (table.rows() == 0) return Ok();
  const std::string grant = Concat({"GRANT SELECT ON ", kPostgresOrderTable, " TO PUBLIC"});
  // The agent's start must not wait for a standby.
  const bool granted = table.IsTrue(0, 0) && std::holds_alternative<PgResult>(connection.Run(
                                                 "SET LOCAL synchronous_commit = local; " + grant));
  if (granted || table.IsTrue(0, 1)) return Ok();
  report->findings.push_back({.name = std::string(kPostgresOrderTable),
                              .value = "not readable by the database's owner",
                              .remedy = "grant SELECT on it: otherwise the owner's pg_dump fails",
                              .sql = {grant}});
  return Ok();
}

PostgresOrderGuard::~PostgresOrderGuard() {
  if (!open_.empty()) CloseAllBut(0);
}

Result<PgResult> PostgresOrderGuard::Run(const std::string& sql) {
  auto answer = connection_->Run(sql);
  const auto* failure = std::get_if<Failure>(&answer);
  if (failure == nullptr) return std::get<PgResult>(std::move(answer));
  return failure->code == "42501" ? FailedPrecondition(failure->Text())
                                  : Unavailable(failure->Text());
}

Result<bool> PostgresOrderGuard::IsInstalled() {
  if (connection_->behind_pooler()) {
    return FailedPrecondition(
        "its guard needs a session of its own: connect the agent without a pooler");
  }
  const auto found = Run(Concat(
      {"SELECT t IS NOT NULL, has_table_privilege(t, 'SELECT') AND "
       "has_table_privilege(t, 'INSERT') AND has_table_privilege(t, 'DELETE') FROM to_regclass('",
       kPostgresOrderTable, "') t"}));
  if (!found.ok()) return found.status();
  if (found->IsTrue(0, 0) && !found->IsTrue(0, 1)) {
    return FailedPrecondition(Concat(
        {"the agent lacks a privilege; as an administrator, run: GRANT SELECT, INSERT, DELETE ON ",
         kPostgresOrderTable, " TO ", QuoteIdentifier(user_)}));
  }
  return found->IsTrue(0, 0);
}

Status PostgresOrderGuard::Install() {
  std::string sql;
  for (const std::string& one : PostgresOrderTableSql()) sql += (sql.empty() ? "" : "; ") + one;
  Status status = Run(sql).status();
  if (status.ok()) return status;
  // IF NOT EXISTS fails with a unique violation if another agent creates the object concurrently.
  if (const Result<bool> installed = IsInstalled(); installed.ok() && *installed) return Ok();
  if (status.code() != Code::kFailedPrecondition) return status;
  return FailedPrecondition(
      Concat({status.message(), "; as an administrator, run: ", sql, "; GRANT DELETE ON ",
              kPostgresOrderTable, " TO ", QuoteIdentifier(user_)}));
}

// A restart or a failover keeps prepared branches, but loses their conflicts with the guard.
Status PostgresOrderGuard::CheckRecovered() {
  const auto found = Run(Concat(
      {"SELECT run, (SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND pid IS NULL"
       " AND database = (SELECT oid FROM pg_database WHERE datname = current_database()) AND "
       "classid = ",
       kGuardUsedClass, " AND concat('", kGuardPrefix,
       "', run, ':', objid) NOT IN (SELECT gid FROM pg_prepared_xacts)), (SELECT oid FROM "
       "pg_database WHERE datname = current_database()) FROM ",
       kPostgresRunSql, " run"}));
  if (!found.ok()) return found.status();
  if (found->Number(0, 1) > 0 && !MutantOn(Mutant::kGuardIgnoresRestart)) {
    return Unavailable(
        "serializable branches from before its restart are still prepared; see assentctl in-doubt "
        "list or, on a copy of a database, the branches of other clusters in assentctl doctor");
  }
  run_ = found->Text(0, 0);
  database_ = found->Text(0, 2);
  return Ok();
}

Status PostgresOrderGuard::Renew() {
  if (run_.empty()) {
    // With enable_seqscan off, each scan of the table would be compiled. Without the timeout, which
    // PostgreSQL 13 lacks, a frozen agent keeps its guards open.
    const auto limited =
        Run("SET jit = off; SELECT set_config(name, '5s', false) FROM pg_settings WHERE name = "
            "'idle_session_timeout'");
    if (!limited.ok()) return limited.status();
    if (Status recovered = CheckRecovered(); !recovered.ok()) return recovered;
  }
  const MonotonicTime now = SystemClock().Now();
  const Duration age = std::min<Duration>(now - replaced_at_, kGuardPeriodMax);
  if (age < period_) return Ok();
  const auto deleted = Run(Concat(
      {"SET TRANSACTION ISOLATION LEVEL READ COMMITTED; DELETE FROM ", kPostgresOrderTable}));
  if (!deleted.ok()) return deleted.status();
  const auto branches = std::max<int64_t>(static_cast<int64_t>(deleted->affected_rows()), 1);
  // The period grows slowly, because aborted branches are not counted.
  period_ =
      std::min<Duration>({age * kBranchesPerGuard / branches, period_ + age / 4, kGuardPeriodMax});
  replaced_at_ = now;
  return Replace();
}

Status PostgresOrderGuard::Replace() {
  const std::string gid = Concat({kGuardPrefix, run_, ":", std::to_string(SystemRandom64() >> 33)});
  open_.push_back(gid);
  // A sequential scan locks the whole table, however few rows it reads.
  const auto prepared = Run(
      Concat({"BEGIN ISOLATION LEVEL SERIALIZABLE READ WRITE; SELECT ",
              GuardLock("pg_advisory_lock", kGuardOpenClass, gid), "; SELECT FROM ",
              kPostgresOrderTable, MutantOn(Mutant::kGuardReadsNothing) ? " LIMIT 0" : " LIMIT 1",
              "; PREPARE TRANSACTION '", gid, "'"}));
  if (!prepared.ok()) {
    connection_->Run("ROLLBACK");
    // Reading a branch's row can be a conflict. The previous guard then stays open.
    const bool conflict = prepared.status().message().find("40001") != std::string::npos;
    if (!conflict || open_.size() == 1) return prepared.status();
    open_.pop_back();
    return Run("SELECT " + GuardLock("pg_advisory_unlock", kGuardOpenClass, gid)).status();
  }
  CloseAllBut(2);  // A branch may have listed the guards just before this one was prepared.
  return Ok();
}

void PostgresOrderGuard::CloseAllBut(size_t newest) {
  std::string sql;
  for (; open_.size() > newest; open_.pop_front()) {
    sql += "SELECT " + GuardLock("pg_advisory_unlock", kGuardOpenClass, open_.front()) + "; ";
  }
  const auto listed =
      Run(Concat({sql, "SELECT gid FROM pg_prepared_xact() WHERE dbid = ", database_,
                  " AND starts_with(gid, '", kGuardPrefix, "')"}));
  if (!listed.ok()) return connection_->Drop();
  for (int row = 0; row < listed->rows(); ++row) {
    const std::string gid(listed->Text(row, 0));
    if (std::ranges::count(open_, gid) == 0) DropGuardIfUnused(*connection_, gid);
  }
}

}  // namespace assent::adapters::postgres
