// Streaming helpers shared by the adapters, and the default ExecuteStreamed, which buffers the
// whole result.
#include <utility>

#include "adapters/resource_manager.h"

namespace assent::adapters {

WorkError RowsRejected(const std::string& what) {
  return {.cause = Cause::kStatementFailed,
          .code = std::string(CodeName(Code::kCancelled)),
          .detail = what + ": the caller stopped reading its rows"};
}

Result<StatementResult> WorkSession::ExecuteStreamed(const Statement& statement, RowSink& sink) {
  auto answer = Execute(statement.sql, statement.parameters, statement.keep_on_error);
  StatementResult result;
  if (auto* error = std::get_if<WorkError>(&answer)) {
    result.error = std::move(*error);
    return result;
  }
  auto& rows = std::get<ResultSet>(answer);
  result.rows_affected = rows.rows_affected;
  if (rows.columns.empty() || !sink.Columns(std::move(rows.columns))) return result;
  for (std::vector<Value>& row : rows.rows) {
    if (!sink.Row(std::move(row))) break;
  }
  return result;
}

}  // namespace assent::adapters
