#include "client/session_guard.h"

#include "base/types/database_errors.h"

namespace assent::client {
namespace {

WorkError ClassifiedError(const std::string& code, const std::string& message) {
  const auto cause = database_errors::CauseOf(database_errors::Phase::kStatement, code, message);
  return {.status = Aborted(message),
          .cause = static_cast<BranchCause>(cause),
          .database_code = code,
          .doomed = true};
}

}  // namespace

WorkError PostgresError(const std::string& sqlstate, const std::string& message) {
  return ClassifiedError(sqlstate, message);
}

WorkError MysqlError(int number, const std::string& sqlstate, const std::string& message) {
  return ClassifiedError(std::to_string(number) + (sqlstate.empty() ? "" : "/" + sqlstate),
                         message);
}

WorkError MisuseError(const std::string& message) {
  return {.status = Aborted(message), .cause = BranchCause::kMisuse, .doomed = true};
}

WorkError RollbackAcrossCallError() {
  return MisuseError(
      "the session was rolled back to a savepoint that precedes a call to another service, which "
      "can't be undone with it: make the call after the savepoint has ended");
}

std::optional<WorkError> SessionGuard::RunSavepointStatement(const std::string& sql) {
  try {
    Execute(sql);
    return std::nullopt;
  } catch (const std::exception& error) {
    return Classify(error).value_or(MisuseError(error.what()));
  }
}

}  // namespace assent::client
