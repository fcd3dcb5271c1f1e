#include "client/session_guard.h"

#include "client/internal/error_messages.h"

namespace assent::client {
namespace {

BranchCause CauseOfSqlstate(const std::string& sqlstate) {
  if (sqlstate == "40P01") return BranchCause::kDeadlock;
  if (sqlstate == "40001") return BranchCause::kSerialization;
  if (sqlstate == "55P03") return BranchCause::kLockTimeout;
  if (sqlstate == "25P02") return BranchCause::kTransactionFailed;
  if (sqlstate == "25006") return BranchCause::kReadOnlyViolation;
  if (sqlstate == "42501") return BranchCause::kPermission;
  // 08P01 also reports a wrong number of parameters.
  if (sqlstate.starts_with("080") || sqlstate.starts_with("57P0") || sqlstate == "25P03" ||
      sqlstate == "25P04") {
    return BranchCause::kConnectionLost;
  }
  return BranchCause::kStatementFailed;
}

BranchCause CauseOfMysqlNumber(int number) {
  switch (number) {
    case 1213:  // ER_LOCK_DEADLOCK
    case 1614:  // ER_XA_RBDEADLOCK
      return BranchCause::kDeadlock;
    case 1020:  // ER_CHECKREAD
    case 1412:  // ER_TABLE_DEF_CHANGED
      return BranchCause::kSerialization;
    case 1205:  // ER_LOCK_WAIT_TIMEOUT
    case 3572:  // ER_LOCK_NOWAIT
      return BranchCause::kLockTimeout;
    case 1792:  // ER_CANT_EXECUTE_IN_READ_ONLY_TRANSACTION
      return BranchCause::kReadOnlyViolation;
    case 1836:  // ER_READ_ONLY_MODE
      return BranchCause::kNotPrimary;
    case 1053:  // ER_SERVER_SHUTDOWN
    case 1927:  // ER_CONNECTION_KILLED
    case 2006:  // CR_SERVER_GONE_ERROR
    case 2013:  // CR_SERVER_LOST
    case 3169:  // ER_SESSION_WAS_KILLED
    case 4031:  // ER_CLIENT_INTERACTION_TIMEOUT
      return BranchCause::kConnectionLost;
    default:
      return BranchCause::kStatementFailed;
  }
}

bool ReportsDemotion(const std::string& message) {
  return internal::TransientCauseIn(message) == BranchCause::kNotPrimary;
}

}  // namespace

WorkError PostgresError(const std::string& sqlstate, const std::string& message) {
  return {.status = Aborted(message),
          .cause = sqlstate == "22P02" && ReportsDemotion(message) ? BranchCause::kNotPrimary
                                                                   : CauseOfSqlstate(sqlstate),
          .database_code = sqlstate,
          .doomed = true};
}

WorkError MysqlError(int number, const std::string& sqlstate, const std::string& message) {
  // 1290 names the option that prevents the statement, in every language. 1231 is check_primary.
  const bool demoted = (number == 1290 && internal::Mentions(message, "read-only")) ||
                       (number == 1231 && ReportsDemotion(message));
  return {.status = Aborted(message),
          .cause = demoted ? BranchCause::kNotPrimary : CauseOfMysqlNumber(number),
          .database_code = std::to_string(number) + (sqlstate.empty() ? "" : "/" + sqlstate),
          .doomed = true};
}

WorkError MisuseError(const std::string& message) {
  return {.status = Aborted(message), .cause = BranchCause::kMisuse, .doomed = true};
}

}  // namespace assent::client
