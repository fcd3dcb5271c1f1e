#include "client/internal/session_watch.h"

#include <atomic>
#include <set>
#include <utility>

#include "base/mutex.h"
#include "client/internal/error_messages.h"
#include "client/internal/fork.h"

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

SessionWatch::SessionWatch(const AppSession& session, const v1::BranchStatements& statements)
    : session_(session), statements_(statements) {
  constexpr std::string_view kCommit = "COMMIT PREPARED ";
  if (statements.commit().starts_with(kCommit))
    gid_literal_ = statements.commit().substr(kCommit.size());
}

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

// assent.gid ends with the transaction. assent.committed outlives it only if it commits.
void SessionWatch::AdjustBegin(std::vector<std::string>* statements) const {
  if (postgres()) {
    const std::string committed = "SET assent.committed = " + gid_literal_;
    if (statements_.prepare_tells()) {  // The coordinator's text sets and checks assent.gid.
      statements->back() += "; " + committed;
    } else {  // This driver may accept only one statement at a time.
      statements->push_back("SET LOCAL assent.gid = " + gid_literal_);
      statements->push_back(committed);
    }
  }
  for (const std::string& tag : statements_.tag()) {
    if (statements_.prepare_tells()) {
      statements->back() += "; " + tag;
    } else {
      statements->push_back(tag);
    }
  }
  if (session_.guard() != nullptr) session_.guard()->AdjustBegin(statements);
  if (checks_at_begin_) statements->insert(statements->begin(), statements_.check_primary());
}

void SessionWatch::AdjustPrepare(std::vector<std::string>* statements) const {
  if (postgres() && !statements_.prepare_tells()) {
    statements->insert(statements->begin(), FailIf("gid", "IS DISTINCT FROM"));
  }
  if (session_.guard() != nullptr) session_.guard()->AdjustPrepare(statements);
  // A single statement contains the check.
  if (statements->size() > 1) CheckBeforeLast(statements);
}

// A PostgreSQL session does not survive a demotion.
void SessionWatch::CheckBeforeLast(std::vector<std::string>* statements) const {
  if (postgres() || statements_.check_primary().empty()) return;
  statements->insert(statements->end() - 1, statements_.check_primary());
}

void SessionWatch::NoteDemotion(const Status& status) {
  if (status.ok() || TransientCauseIn(status.message()) != BranchCause::kNotPrimary) return;
  demoted_ = true;
  CheckAllUntil() = std::chrono::steady_clock::now() + kPrimaryCheckInterval;
}

void SessionWatch::Check(const std::string& sql) {
  if (!sql.empty()) NoteDemotion(session_.Execute(sql));
}

// The server assembles the error's text, because some drivers quote the query in every error.
std::string SessionWatch::FailIf(const char* setting, const char* comparison) const {
  return std::string("SELECT (CASE WHEN current_setting('assent.") + setting + "', true) " +
         comparison + " " + gid_literal_ +
         " THEN concat('assent: branch', ' was left') ELSE '0' END)::int";
}

void SessionWatch::Inspect(const Status& status) {
  // NON-EXISTING is the XA state that a failed XA END names, in every language.
  if (Mentions(status.message(), postgres() ? "assent: branch was left" : "NON-EXISTING"))
    escaped_ = true;
}

void SessionWatch::PrepareEnded(const SessionEnd& end) {
  NoteDemotion(end.status);
  in_branch_ = false;
  if (session_.guard() == nullptr) Unclaim();
  check_committed_ = !end.status.ok() && end.failed == 0;
  if (!check_committed_) return;
  Inspect(end.status);
  // The check of a session that votes for itself names the mark. A quoted query does so after `'`.
  const std::string& message = end.status.message();
  const std::string text = "session " + session_.vote().mark + " was reset";
  for (size_t at = message.find(text); at != std::string::npos; at = message.find(text, at + 1)) {
    if (at > 0 && message[at - 1] == '\'') continue;
    if (postgres()) {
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

void SessionWatch::Abandon() {
  (void)Seal();
  if (postgres() && in_branch_) Inspect(session_.Execute(FailIf("gid", "IS DISTINCT FROM")));
  for (const std::string& statement : statements_.abandon()) {
    const Status status = session_.Execute(statement);
    if (std::exchange(in_branch_, false)) Inspect(status);
  }
  // A failed transaction answers no query, so this one has to follow the ROLLBACK.
  if (postgres() && std::exchange(check_committed_, false) && !escaped_) {
    Inspect(session_.Execute(FailIf("committed", "=")));
  }
}

}  // namespace assent::client::internal
