// An outbox grows from empty to millions of rows between two runs of ANALYZE, so no plan may depend
// on statistics. Rows are found by correlated subqueries, and changed by their ctid.
#include "base/concat.h"
#include "outbox/store/dialect.h"

namespace assent::outbox {
namespace {

std::string OnConflictDoUpdate(std::string_view key, const std::vector<std::string_view>& columns) {
  std::string assignments;
  for (const std::string_view column : columns) {
    assignments += Concat({assignments.empty() ? "" : ", ", column, " = excluded.", column});
  }
  return Concat({" ON CONFLICT (", key, ") DO UPDATE SET ", assignments});
}

std::string PostgresParkedQueue(std::string_view destination, std::string_view lane) {
  return Concat({"(", destination, " || '/' || left(encode(sha256(", lane, "), 'hex'), 31))"});
}

// A column of the row that the list's entry `j` names.
std::string OfListedRow(std::string_view column, std::string_view locking) {
  const auto in = [&](std::string_view queue) {
    return Concat({"(SELECT ", column, " FROM #outbox r WHERE r.destination = ", queue,
                   " AND r.seq = j.seq AND r.id = j.id", locking, ")"});
  };
  return Concat(
      {"COALESCE(", in("$1"), ", ", in(PostgresParkedQueue("$1", "decode(j.lane, 'hex')")), ")"});
}

constexpr std::string_view kOfRowList =
    " FROM json_to_recordset($2) j(seq int8, id text, lane text)";

std::string WhereListed(std::string_view locking) {
  return Concat(
      {" WHERE ctid = ANY(ARRAY(SELECT ", OfListedRow("ctid", locking), kOfRowList, "))"});
}

std::string PostgresUpdateRows(std::string_view assignments) {
  return Concat({"UPDATE #outbox o SET ", assignments, WhereListed(" FOR UPDATE")});
}

}  // namespace

const Dialect& PostgresDialect() {
  static const std::string select_payloads =
      Concat({"SELECT j.seq, ", OfListedRow("payload", ""), kOfRowList});
  static const std::string delete_rows =
      "DELETE FROM #outbox" + WhereListed(" FOR UPDATE SKIP LOCKED");
  static const std::string cancel_rows = "UPDATE #outbox SET operation = 'cancel'" +
                                         WhereListed(" FOR UPDATE SKIP LOCKED") +
                                         " AND operation || '' = 'open'";
  static const Dialect dialect{
      .table_prefix = "assent_messages.",
      .numbers_parameters = true,
      .fragments = {{"now",
                     "(SELECT floor(date_part('epoch', statement_timestamp()) * 1000)::int8)"},
                    {"by_destination", ""},
                    {"lane", "COALESCE(o.msg_key, convert_to(o.id, 'UTF8'))"},
                    {"reason_line",
                     "substring(b.reason FOR position(decode('0a', 'hex') IN b.reason || "
                     "decode('0a', 'hex')) - 1)"},
                    {"payload", "o.payload"}},
      .on_conflict = OnConflictDoUpdate,
      // The cost of a disabled plan would trigger JIT compilation.
      .set_up =
          "SELECT set_config(name, 'off', false) FROM unnest(ARRAY['enable_seqscan',"
          " 'enable_bitmapscan', 'enable_sort', 'jit']) name",
      .claim = "SELECT pg_try_advisory_lock(hashtextextended('assent_messages ' || $1, 0))",
      // PostgreSQL 13 lacks this setting.
      .limit_claim =
          "SELECT set_config(name, '120s', false) FROM pg_settings"
          " WHERE name = 'idle_session_timeout'",
      .returning_seq = " RETURNING seq",
      .select_seq = "",
      .parked_queue = PostgresParkedQueue,
      .delete_directly = nullptr,
      .update_rows = PostgresUpdateRows,
      .select_payloads = select_payloads,
      .delete_rows = delete_rows,
      .cancel_rows = cancel_rows,
      .delete_seals =
          "DELETE FROM #seals WHERE token = ANY(ARRAY(SELECT json_array_elements_text($1)))",
      .prune_keys =
          "DELETE FROM #keys WHERE ctid = ANY(ARRAY(SELECT ctid FROM #keys"
          " WHERE used_ms <= {now} - $1 LIMIT {batch} FOR UPDATE SKIP LOCKED))",
      .prune_inbox =
          "DELETE FROM #inbox WHERE ctid = ANY(ARRAY(SELECT ctid FROM #inbox"
          " WHERE state <> 'try' AND updated_ms <= {now} - $1"
          " ORDER BY updated_ms LIMIT {batch} FOR UPDATE SKIP LOCKED))",
      // The concatenation keeps the planner from scanning the service's whole backlog.
      .cancel_tries =
          "UPDATE #outbox SET operation = 'cancel' WHERE ctid = ANY(ARRAY(SELECT ctid FROM #outbox"
          " WHERE operation = 'open' AND destination || '' = $1 AND created_ms <= {now} - $2"
          " ORDER BY seq LIMIT {batch} FOR UPDATE SKIP LOCKED))",
  };
  return dialect;
}

}  // namespace assent::outbox
