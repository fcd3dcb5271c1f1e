#include "adapters/mysql/connection/errors.h"

#include <utility>

#include "base/types/database_errors.h"

namespace assent::adapters::mysql {
namespace {

using database_errors::Condition;

bool HasCondition(const SqlError& error, Condition condition,
                  database_errors::Phase phase = database_errors::Phase::kStatement) {
  // An error without a number does not come from the server, so its text proves nothing.
  return error.number != 0 && database_errors::Has(condition, phase, CodeOf(error), error.message);
}

}  // namespace

std::string CodeOf(const SqlError& error) {
  if (error.number == 0) return "";
  return std::to_string(error.number) + "/" + error.state;
}

std::string TextOf(const SqlError& error) {
  if (error.number == 0) return error.message;
  return error.message + " (" + CodeOf(error) + ")";
}

bool MeansConnectionLost(const SqlError& error) {
  return HasCondition(error, Condition::kSessionEnded);
}

bool MeansReadOnlyServer(const SqlError& error) {
  return HasCondition(error, Condition::kReadOnlyServer);
}

bool MeansLockWaitExpired(const SqlError& error) {
  return HasCondition(error, Condition::kLockWaitExpired);
}

bool EndsBranch(const SqlError& error, bool rollback_on_timeout) {
  return HasCondition(error, Condition::kBranchRolledBack) ||
         (rollback_on_timeout && MeansLockWaitExpired(error));
}

Cause CauseOf(const SqlError& error) {
  if (error.number == 0) return Cause::kStatementFailed;
  // The SQLSTATE of a SIGNAL says nothing about the branch, which keep_on_error may continue.
  constexpr unsigned kErSignal = 1644;
  const std::string code = error.number == kErSignal ? std::to_string(kErSignal) : CodeOf(error);
  const Cause cause =
      database_errors::CauseOf(database_errors::Phase::kStatement, code, error.message);
  return cause == Cause::kStatementFailed && MeansConnectionLost(error) ? Cause::kConnectionLost
                                                                        : cause;
}

WorkError ToWorkError(const SqlError& error, std::string what) {
  // A reader may run on a replica. Only a session that may write can conclude that it was demoted.
  return WorkError{.cause = MeansReadOnlyServer(error) ? Cause::kReadOnlyViolation : CauseOf(error),
                   .code = CodeOf(error),
                   .detail = std::move(what) + ": " + error.message,
                   .session_lost = MeansConnectionLost(error)};
}

std::optional<FinishAnswer> ClassifyFinish(Flavour flavour, Decision decision,
                                           const SqlError& error) {
  const auto has = [&error](Condition condition) {
    return HasCondition(error, condition, database_errors::Phase::kFinish);
  };
  if (has(Condition::kBranchMissing) || error.number == kErXaRmerr) return std::nullopt;
  FinishAnswer answer{.finish = Finish::kTransient, .code = CodeOf(error), .detail = error.message};
  if (flavour == Flavour::kMariadb && error.number == kErXaRbrollback) {
    // MariaDB reports this only for a prepared branch that wrote nothing and whose session has
    // ended (sql/xa.cc: trans_xa_detach).
    answer.finish = Finish::kDone;
    answer.detail += "; it had written nothing";
  } else if (has(Condition::kPreparedRolledBack)) {
    answer.finish = decision == Decision::kAbort ? Finish::kDone : Finish::kHeuristicRollback;
  } else if (has(Condition::kReadOnlyServer) || has(Condition::kInTransaction)) {
    // A new connection is clean, and after a switchover it may reach the new primary.
    answer.session_lost = true;
    answer.no_effect = true;
  } else if (has(Condition::kFinishRefused)) {
    answer.finish = Finish::kRefused;
    answer.no_effect = true;
  } else {
    // After an error without a number, the state of the session is unknown.
    answer.session_lost = MeansConnectionLost(error) || error.number == 0;
  }
  return answer;
}

}  // namespace assent::adapters::mysql
