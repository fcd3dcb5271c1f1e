#include "adapters/postgres/locks/open_sessions.h"

#include <algorithm>

#include "adapters/common/kinds.h"
#include "adapters/common/tables.h"
#include "adapters/postgres/sql/owner.h"
#include "base/concat.h"

namespace assent::adapters::postgres {
namespace {

// Every user can read pg_locks, but the times only of roles whose privileges it has. pg_dump also
// locks the tag's catalog, and unlike applications it locks pg_init_privs.
std::string OpenSessionsSql() {
  return Concat({"SELECT pid, l.virtualtransaction, bool_or(l.relation = '", kPostgresTagTable,
                 "'::regclass) AND NOT bool_or(l.relation = 'pg_init_privs'::regclass),"
                 " bool_or(l.locktype = 'transactionid' AND l.granted),"
                 " floor(1000 * extract(epoch FROM clock_timestamp() - a.xact_start)),"
                 " floor(1000 * extract(epoch FROM CASE WHEN a.state LIKE 'idle in%'"
                 " THEN clock_timestamp() - a.state_change END))"
                 " FROM pg_locks l JOIN pg_stat_activity a USING (pid)"
                 " WHERE a.datname = current_database() AND pid <> pg_backend_pid()"
                 " AND coalesce(a.application_name, '') NOT LIKE 'assent work %'"
                 " GROUP BY 1, 2, a.xact_start, a.state, a.state_change"});
}

// Each resource of each cluster has marks in the database, with its group as the name's last part.
bool HasOneResource(Connection& connection) {
  const auto answer = connection.Run(
      Concat({"SELECT count(DISTINCT rtrim(name, '0123456789')) = 1 FROM ", kPostgresMarkTable}));
  const auto* result = std::get_if<PgResult>(&answer);
  return result != nullptr && result->IsTrue(0, 0);
}

Status SessionFailure(const Failure& failure) {
  return failure.code == "42501" ? PermissionDenied(failure.Text()) : Unavailable(failure.Text());
}

}  // namespace

Result<std::vector<branch::OpenSession>> ReadOpenSessions(Connection& connection) {
  const auto answer = connection.Run(OpenSessionsSql());
  if (const auto* failure = std::get_if<Failure>(&answer)) return SessionFailure(*failure);
  const auto& rows = std::get<PgResult>(answer);
  std::vector<branch::OpenSession> sessions;
  for (int row = 0; row < rows.rows(); ++row) {
    branch::OpenSession one{.id = std::string(rows.Text(row, 0)),
                            .transaction = std::string(rows.Text(row, 1)),
                            .tagged = rows.IsTrue(row, 2),
                            .locks_rows = rows.IsTrue(row, 3),
                            .idle = std::chrono::milliseconds(rows.Number(row, 5))};
    if (!rows.IsNull(row, 4)) one.age = std::chrono::milliseconds(rows.Number(row, 4));
    // The command has no effect once the session has left this transaction.
    one.command = Concat({"SELECT pg_terminate_backend(pid) FROM pg_locks WHERE pid = ", one.id,
                          " AND virtualxid = '", one.transaction, "'"});
    sessions.push_back(std::move(one));
  }
  const auto is_idle_branch = [](const branch::OpenSession& one) {
    return one.tagged && one.idle >= std::chrono::seconds(1);
  };
  if (std::ranges::any_of(sessions, is_idle_branch) && HasOneResource(connection)) {
    for (branch::OpenSession& one : sessions) one.of_resource = one.tagged;
  }
  return sessions;
}

Result<bool> EndOpenSession(Connection& connection, const branch::OpenSession& session) {
  // A NOINHERIT member of the session's role must assume that role.
  const auto answer = connection.Run(Concat(
      {"SELECT set_config('role', usename, true) FROM pg_stat_activity WHERE pid = ", session.id,
       " AND ", MayBecome("usename"), "; ", session.command}));
  const auto* failure = std::get_if<Failure>(&answer);
  if (failure == nullptr) return std::get<PgResult>(answer).rows() > 0;
  return Status(SessionFailure(*failure).code(),
                Concat({"the agent can't end session ", session.id, " (", failure->Text(),
                        "); as a superuser, run: ", session.command}));
}

}  // namespace assent::adapters::postgres
