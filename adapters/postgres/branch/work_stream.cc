// Streams a statement's rows to a sink. A query is read through a cursor, so that the server holds
// at most one batch, and a slow reader does not trigger statement_timeout. For statements that no
// cursor accepts (a change with RETURNING, SHOW, EXPLAIN), the server holds the whole result until
// it is read.
#include <utility>

#include "adapters/postgres/branch/work_session.h"
#include "adapters/postgres/sql/statement.h"

namespace assent::adapters::postgres {

Result<StatementResult> PostgresWorkSession::ExecuteStreamed(const Statement& statement,
                                                             RowSink& sink) {
  freshness_.NoteStatement(statement.sql, statement.parameters);
  const CursorFit fit = FitForCursor(statement.sql);
  if (fit == CursorFit::kNo) return StreamDirectly(statement, sink);
  const Parameters parameters(statement.parameters);
  std::string what;
  if (auto refused = Refuse(statement.sql, parameters, statement.keep_on_error, &what)) {
    return StatementResult{.error = std::move(refused)};
  }
  const bool marked = statement.keep_on_error || fit == CursorFit::kPerhaps;
  if (marked) {
    if (auto error = MarkSavepoint(what)) return StatementResult{.error = std::move(error)};
  }
  Cursor cursor(*connection_);
  auto opened = cursor.Open(statement.sql, parameters);
  if (auto* failure = std::get_if<Failure>(&opened)) {
    // Nothing has run yet. If the cursor was the problem, the statement succeeds without it;
    // otherwise it fails with its own error.
    if (fit == CursorFit::kPerhaps && !failure->lost && UndoToSavepoint()) {
      return StreamDirectly(statement, sink);
    }
    return StatementResult{.error = Failed(*failure, what, statement.keep_on_error)};
  }
  StatementResult result = ReadCursor(cursor, statement, what, sink);
  if (!result.error && marked) result.error = ReleaseSavepoint(what);
  return result;
}

StatementResult PostgresWorkSession::ReadCursor(Cursor& cursor, const Statement& statement,
                                                const std::string& what, RowSink& sink) {
  for (bool first = true; !cursor.at_end(); first = false) {
    auto answer = cursor.Fetch();
    if (auto* failure = std::get_if<Failure>(&answer)) {
      return {.error = Failed(*failure, what, statement.keep_on_error)};
    }
    if (auto error = CheckSnapshot(what)) return {.error = std::move(error)};
    const auto& rows = std::get<PgResult>(answer);
    bool wanted = !first || sink.Columns(ColumnsOf(rows));
    for (int row = 0; wanted && row < rows.rows(); ++row) wanted = sink.Row(ValuesOf(rows, row));
    // The query's functions may have done an unknown part of their work.
    if (!wanted) return {.error = FailStatement(RowsRejected(what), false)};
  }
  auto closed = cursor.Close();
  if (auto* failure = std::get_if<Failure>(&closed)) {
    return {.error = Failed(*failure, what, statement.keep_on_error)};
  }
  return {};
}

// A small result is buffered until the statement has ended, so that a slow reader can't delay that.
// A larger one goes to the sink as it arrives.
StatementResult PostgresWorkSession::StreamDirectly(const Statement& statement, RowSink& sink) {
  // tcp_user_timeout would also close a connection whose reader is slow. If this SET fails, so does
  // the statement.
  if (gid_ && !OnlyChanges(statement.sql)) connection_->Run("SET LOCAL tcp_user_timeout = 0");
  HeldRows held;
  bool direct = false;
  bool wanted = true;
  auto give_held = [&](const PgResult& result) {
    wanted = sink.Columns(ColumnsOf(result));
    for (std::vector<Value>& row : held.Take()) wanted = wanted && sink.Row(std::move(row));
  };
  auto answer =
      Send(statement.sql, statement.parameters, statement.keep_on_error, [&](const PgResult& row) {
        if (!direct && held.Add(row)) return true;
        if (!std::exchange(direct, true)) give_held(row);
        wanted = wanted && sink.Row(ValuesOf(row, 0));
        return wanted;
      });
  auto* error = std::get_if<WorkError>(&answer);
  if (!wanted && (error == nullptr || !error->session_lost)) {
    return {.error = FailStatement(RowsRejected("statement of " + ToString(*gid_)), false)};
  }
  if (error != nullptr) return {.error = std::move(*error)};
  const auto& result = std::get<PgResult>(answer);
  if (!direct && result.columns() > 0) give_held(result);
  return {.rows_affected = CountOf(result, statement.sql)};
}

}  // namespace assent::adapters::postgres
