#include "client/internal/branch/session_watch.h"

#include <atomic>
#include <set>
#include <utility>

#include "base/mutex.h"
#include "client/internal/values/error_messages.h"
#include "client/internal/values/fork.h"

namespace assent::client::internal {
namespace {

// A branch begins without check_primary if its connection has passed that check this recently.
constexpr std::chrono::seconds kPrimaryCheckInterval{1};

// Until then every connection is checked: one has found its server demoted, and its branch may
// keep locks there for which the others would wait.
std::atomic<std::chrono::steady_clock::time_point>& CheckAllUntil() {
  static std::atomic<std::chrono::steady_clock::time_point> until;
  return until;
}

// The connections of this process that are working in a branch.
struct Claims {
  Mutex mutex;
  std::set<const void*> connections GUARDED_BY(mutex);
};

Claims& ProcessClaims() {
  static auto* claims = new Claims;  // Transactions may outlive static objects.
  return *claims;
}

std::optional<WorkError> CallGuard(SessionGuard* guard,
                                   std::optional<WorkError> (SessionGuard::*step)()) {
  if (guard == nullptr) return std::nullopt;
  try {
    return (guard->*step)();
  } catch (const std::exception& error) {
    return guard->Classify(error).value_or(MisuseError(error.what()));
  }
}

}  // namespace

SessionWatch::~SessionWatch() {
  if (!Forked()) Release();
}

std::optional<WorkError> SessionWatch::Admit() {
  SessionGuard* guard = session_.guard();
  const void* connection = guard != nullptr ? guard->connection() : &session_.vote();
  {
    Claims& claims = ProcessClaims();
    MutexLock lock(claims.mutex);
    if (!claims.connections.insert(connection).second) {
      return MisuseError("the connection is already enlisted: use one connection for each branch");
    }
  }
  claimed_ = connection;
  const auto now = std::chrono::steady_clock::now();
  checks_at_begin_ = !statements_.check_primary().empty() &&
                     (now >= session_.vote().next_check || now < CheckAllUntil().load());
  if (checks_at_begin_) session_.vote().next_check = now + kPrimaryCheckInterval;
  std::optional<WorkError> refusal = CallGuard(guard, &SessionGuard::Admit);
  admitted_ = !refusal;
  return refusal;
}

std::optional<WorkError> SessionWatch::Seal() {
  if (!admitted_ || std::exchange(sealed_, true)) return std::nullopt;
  std::optional<WorkError> error = CallGuard(session_.guard(), &SessionGuard::Seal);
  if (error && error->cause == BranchCause::kNotPrimary) demoted_ = true;
  return error;
}

void SessionWatch::Release() {
  (void)Seal();
  if (std::exchange(admitted_, false) && session_.guard() != nullptr) {
    auto release = [this] {
      session_.guard()->Release();
      if (demoted_) session_.guard()->Close();
    };
    (void)Caught(nullptr, release);  // A cleanup error must not replace the outcome.
  }
  Unclaim();
}

void SessionWatch::Unclaim() {
  if (claimed_ == nullptr) return;
  Claims& claims = ProcessClaims();
  MutexLock lock(claims.mutex);
  claims.connections.erase(std::exchange(claimed_, nullptr));
}

void SessionWatch::AdjustBegin(std::vector<std::string>* statements) const {
  const auto add = [&](const std::string& sql) {
    if (sql.empty()) return;
    if (statements_.prepare_tells()) {
      statements->back().append("; ").append(sql);
    } else {  // This driver may accept only one statement at a time.
      statements->push_back(sql);
    }
  };
  add(steps().marker());
  add(steps().commit_trace());
  for (const std::string& tag : statements_.tag()) add(tag);
  if (session_.guard() != nullptr) session_.guard()->AdjustBegin(statements);
  if (has_trap()) statements->back().append("; ").append(steps().commit_trap());
  if (checks_at_begin_) statements->insert(statements->begin(), statements_.check_primary());
}

void SessionWatch::AdjustEnd(std::vector<std::string>* statements) const {
  if (session_.guard() != nullptr) session_.guard()->AdjustPrepare(statements);
  if (has_trap()) statements->back().insert(0, steps().release_trap() + "; ");
}

void SessionWatch::AdjustPrepare(std::vector<std::string>* statements) const {
  const bool marked = !statements_.mark().empty();  // Then `prepare` contains the checks.
  if (!marked && !steps().marker_check().empty()) {
    statements->insert(statements->begin(), steps().marker_check());
  }
  AdjustEnd(statements);
  if (!marked && steps().tied_to_session() && !statements_.check_primary().empty()) {
    statements->insert(statements->end() - 1, statements_.check_primary());
  }
}

std::optional<WorkError> SessionWatch::Begun() {
  in_branch_ = true;
  return CallGuard(session_.guard(), &SessionGuard::Begun);
}

void SessionWatch::FinishEnded(const Status& status) {
  NoteDemotion(status);
  if (status.ok() && session_.guard() != nullptr) session_.guard()->Ended();
}

bool SessionWatch::Has(database_errors::Condition condition, database_errors::Phase phase,
                       const Status& status) const {
  if (status.ok()) return false;
  const std::string code = session_.last_error().value_or(WorkError{}).database_code;
  return database_errors::Has(condition, phase, code, status.message());
}

void SessionWatch::NoteDemotion(const Status& status) {
  if (status.ok() || TransientCauseIn(status.message()) != BranchCause::kNotPrimary) return;
  demoted_ = true;
  CheckAllUntil() = std::chrono::steady_clock::now() + kPrimaryCheckInterval;
}

void SessionWatch::Check(const std::string& sql) {
  if (!sql.empty()) NoteDemotion(session_.Execute(sql));
}

void SessionWatch::Inspect(const Status& status) {
  const std::string& token = steps().ended_token();
  escaped_ |= token.empty() ? Has(database_errors::Condition::kBranchLeft,
                                  database_errors::Phase::kStatement, status)
                            : Mentions(status.message(), token);
}

void SessionWatch::PrepareEnded(const SessionEnd& end) {
  NoteDemotion(end.status);
  in_branch_ = false;
  if (session_.guard() == nullptr) {
    Unclaim();
  } else if (end.status.ok()) {
    session_.guard()->Prepared();
  }
  check_committed_ = !end.status.ok() && end.failed == 0;
  if (!check_committed_) return;
  Inspect(end.status);
  // The check of a session that votes for itself names the mark. A quoted query does so after `'`.
  const std::string& message = end.status.message();
  const std::string& text = steps().other_session_token();
  for (size_t at = message.find(text); !text.empty() && at != std::string::npos;
       at = message.find(text, at + 1)) {
    if (at > 0 && message[at - 1] == '\'') continue;
    if (!steps().tied_to_session()) {
      escaped_ = true;
    } else {
      Inspect(session_.Execute(statements_.abandon(0)));  // XA END
      Check(statements_.check_primary());
    }
    break;
  }
  // These sessions send the check and PREPARE as one text.
  if (statements_.prepare_tells() && session_.can_start()) {
    check_committed_ = Mentions(message, "current transaction is aborted");
  }
}

void SessionWatch::LocalCommitEnded(const Status& status) {
  in_branch_ = false;
  if (status.ok()) return FinishEnded(status);
  Inspect(status);
  SendAbandon();
}

bool SessionWatch::HadFailed(const Status& status) const {
  return session_.last_error().value_or(WorkError{}).cause == BranchCause::kTransactionFailed ||
         Mentions(status.message(), "current transaction is aborted");
}

void SessionWatch::SendAbandon() {
  Status status;
  for (const std::string& statement : statements_.abandon()) {
    status = session_.Execute(statement);
    if (std::exchange(in_branch_, false)) Inspect(status);
  }
  abandon_failed_ = !status.ok();
  if (status.ok() && session_.guard() != nullptr) session_.guard()->Ended();
}

void SessionWatch::Abandon() {
  (void)Seal();
  if (in_branch_ && !steps().marker_check().empty())
    Inspect(session_.Execute(steps().marker_check()));
  SendAbandon();
  // A failed transaction answers no query, so this one has to follow the ROLLBACK.
  if (!steps().trace_check().empty() && std::exchange(check_committed_, false) && !escaped_) {
    Inspect(session_.Execute(steps().trace_check()));
  }
}

}  // namespace assent::client::internal
