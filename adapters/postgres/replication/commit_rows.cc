#include "adapters/postgres/replication/commit_rows.h"

#include <variant>

#include "adapters/common/tables.h"
#include "base/concat.h"

namespace assent::adapters::postgres {
namespace {

enum class TableState : uint8_t { kUsable, kCreatable, kUnusable };

// A subscriber stops at a change to a table that it lacks.
TableState StateOf(Connection& connection) {
  const auto answer = connection.Run(
      Concat({"SELECT has_schema_privilege('public', 'assent_history', 'USAGE')"
              " AND has_function_privilege('public', f, 'EXECUTE')"
              " AND has_table_privilege(t, 'SELECT') AND has_table_privilege(t, 'DELETE'),"
              " t IS NULL AND has_schema_privilege('assent_history', 'CREATE')"
              " AND NOT EXISTS (SELECT FROM pg_publication WHERE puballtables)"
              " FROM CAST(to_regclass('",
              kPostgresCommitTable, "') AS oid) t, CAST(to_regprocedure('", kPostgresNoteCommit,
              "') AS oid) f"}));
  const auto* result = std::get_if<PgResult>(&answer);
  if (result == nullptr) return TableState::kUnusable;
  if (result->IsTrue(0, 0)) return TableState::kUsable;
  return result->IsTrue(0, 1) ? TableState::kCreatable : TableState::kUnusable;
}

}  // namespace

bool PrepareCommitRows(Connection& connection, bool may_create) {
  const TableState state = StateOf(connection);
  if (state != TableState::kCreatable || !may_create) return state == TableState::kUsable;
  std::string sql = kHistorySettings;
  for (const std::string& statement : PostgresCommitTableSql()) sql += statement + "; ";
  (void)connection.Run(sql);  // Another agent may be first.
  return StateOf(connection) == TableState::kUsable;
}

Result<CommitRows> ReadCommitRows(Connection& connection, const std::string& xids) {
  const auto answer =
      connection.Run(Concat({"SELECT (EXTRACT(epoch FROM run) * 1000000)::int8, xid FROM ",
                             kPostgresCommitTable, " WHERE xid = ANY('{", xids, "}'::xid8[])"}));
  CommitRows rows;
  if (const auto* failure = std::get_if<Failure>(&answer)) {
    if (failure->code == "42P01" || failure->code == "42501") return rows;
    return Unavailable(failure->Text());
  }
  const auto& result = std::get<PgResult>(answer);
  for (int row = 0; row < result.rows(); ++row) {
    rows.emplace(SubstituteTimeline(result.Text(row, 0)), result.Number(row, 1));
  }
  return rows;
}

// The age allows for the time from PREPARE to the decision, and for the marks of other groups.
void DeleteOldCommitRows(Connection& connection) {
  (void)connection.Run(Concat(
      {kHistorySettings, "SET LOCAL synchronous_commit = off; DELETE FROM ", kPostgresCommitTable,
       " WHERE written NOT BETWEEN now() - interval '30 s' AND now() + interval '30 s'"}));
}

}  // namespace assent::adapters::postgres
