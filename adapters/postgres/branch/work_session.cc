#include "adapters/postgres/branch/work_session.h"

#include <string_view>
#include <utility>

#include "adapters/common/commit_order.h"
#include "adapters/common/kinds.h"
#include "adapters/common/text.h"
#include "adapters/common/xid.h"
#include "adapters/postgres/branch/branch_steps.h"
#include "adapters/postgres/branch/read_only.h"
#include "adapters/postgres/branch/snapshot.h"
#include "adapters/postgres/replication/history.h"
#include "adapters/postgres/sql/classify.h"
#include "adapters/postgres/sql/statement.h"
#include "base/mutant.h"

namespace assent::adapters::postgres {
namespace {

// An oversized result is read to its end and discarded, up to this multiple of the limits. The
// statement has then completed, and the branch survives. A longer one is cancelled.
constexpr size_t kReadToEnd = 10;

constexpr std::chrono::seconds kIdleLimitAge{2};
constexpr char kCanceled[] = "57014";

// One of the adapter's prepared statements is missing: a user's function has deallocated it.
constexpr char kNoSuchStatement[] = "26000";

}  // namespace

PostgresWorkSession::PostgresWorkSession(const ConnectOptions& options,
                                         std::unique_ptr<Connection> connection,
                                         const ServerFacts& server,
                                         std::shared_ptr<VotePositions> positions,
                                         Freshness freshness)
    : cluster_(options.cluster),
      resource_(options.resource),
      reset_sql_(ResetText(options, {server.has_position(), connection->connection_check()})),
      reset_steps_(ResetSteps(options, {server.has_position(), connection->connection_check()})),
      server_(server),
      positions_(std::move(positions)),
      connection_(std::move(connection)),
      pipeline_(*connection_),
      freshness_(std::move(freshness)) {}

WorkError PostgresWorkSession::Retire(WorkError error) {
  ahead_.reset();
  announced_ = nullptr;
  // A pooler closes a server connection that is left in a transaction, but would reuse any other.
  if (error.outdated && connection_->behind_pooler()) connection_->Run("BEGIN");
  connection_->Drop();
  error.session_lost = true;
  return error;
}

WorkError PostgresWorkSession::NotPrimary(const std::string& what, const std::string& why) {
  return Retire({.cause = Cause::kNotPrimary,
                 .detail = what + " on " + resource_ + ": " + why + "; retry the transaction"});
}

std::vector<std::string> PostgresWorkSession::StepsToBegin(StartOptions options) const {
  const std::chrono::milliseconds own = freshness_.lock_timeout();
  if (options.lock_timeout_is_cap && own.count() > 0 && own <= options.lock_timeout)
    options.lock_timeout.reset();
  std::vector<std::string> steps = BeginSteps(options);
  const std::vector<std::string>& guard = freshness_.guard_steps();
  steps.insert(steps.begin() + 1, guard.begin(), guard.end());
  if (options.deadline) {
    steps.insert(steps.begin() + 1, PostgresIdleLimit(*options.deadline - idle_limit_set_));
  }
  return steps;
}

WorkError PostgresWorkSession::LostBefore(const std::string& what) const {
  return {.cause = Cause::kConnectionLost,
          .detail = what + " on " + resource_ + ": the session is lost; open a new one",
          .session_lost = true};
}

WorkError PostgresWorkSession::Misuse(const std::string& detail) const {
  return {.cause = Cause::kMisuse, .detail = detail, .session_lost = connection_->lost()};
}

WorkError PostgresWorkSession::Error(Cause cause, const Failure& failure,
                                     const std::string& what) const {
  return {.cause = failure.lost ? Cause::kConnectionLost : cause,
          .code = failure.code,
          .detail = what + " on " + resource_ + ": " + failure.Text(),
          .session_lost = failure.lost};
}

bool PostgresWorkSession::Clean() {
  DropAhead();
  gid_.reset();
  failed_.reset();
  if (connection_->lost()) return false;
  pipeline_.Forget();
  auto answer = connection_->Run("ROLLBACK; " + reset_sql_);
  idle_since_ = std::chrono::steady_clock::now();
  // A session that can't be reset, as after a late cancel, must not run another branch.
  if (const auto* result = std::get_if<PgResult>(&answer)) {
    freshness_.NoteReset(*result);
  } else {
    connection_->Drop();
  }
  return !connection_->lost();
}

bool PostgresWorkSession::HasChanged(const PgResult& result) {
  if (result.affected_rows() == 0) return false;
  const std::string_view tag = result.tag();
  return tag.starts_with("INSERT") || tag.starts_with("UPDATE") || tag.starts_with("DELETE") ||
         tag.starts_with("MERGE");
}

std::optional<WorkError> PostgresWorkSession::Start(const Gid& gid, const StartOptions& options) {
  if (connection_->lost()) return LostBefore("BEGIN");
  std::string what = "BEGIN of " + ToString(gid);
  if (gid_) return Misuse(what + ": the session still holds " + ToString(*gid_));
  if (!IsOurs(gid, cluster_, resource_)) {
    return Misuse(what + ": not a branch of cluster " + cluster_ + ", resource " + resource_);
  }
  if (options.lock_timeout && options.lock_timeout->count() < 1) {
    return Misuse(what + ": lock_timeout of " + std::to_string(options.lock_timeout->count()) +
                  " ms: must be at least 1 ms, or unset");
  }
  if (auto why = freshness_.WhyOutdated(*connection_, announced_)) return Retire(Outdated(*why));
  // Recovery may count a prepared branch of a parallel commit without its vote.
  if (gid.bqual.mode == assent::Mode::kParallel && freshness_.ChecksTypesAfterPrepare()) {
    return Retire(Outdated("its compiled functions depend on column types"));
  }
  snapshot_ = options.snapshot;
  deadline_ = options.deadline;
  idle_limit_set_ = std::chrono::steady_clock::now();
  order_steps_ = StepsToOrder(options);
  std::optional<Failure> failure;
  bool ahead = MaySendAhead(options);
  if (ahead) failure = StartAhead(gid, options);
  if (failure && failure->code == kNoSuchStatement) ahead = !Clean();
  if (!ahead) {
    auto answer = connection_->Run(Joined(StepsToBegin(options)));
    auto* why = std::get_if<Failure>(&answer);
    failure = why == nullptr ? std::nullopt : std::optional(std::move(*why));
  }
  announced_ = nullptr;
  if (failure && (failure->code == Freshness::kDefaultsChanged ||
                  CauseOfStatement(failure->code, failure->message) == Cause::kPermission)) {
    return Retire(Outdated("the defaults of its role, database or server have changed"));
  }
  if (failure) {
    Clean();
    WorkError error = Error(CauseOfStatement(failure->code, failure->message), *failure, what);
    error.session_lost = connection_->lost();
    error.unclear = ahead && error.session_lost;
    return error;
  }
  gid_ = gid;
  read_only_ = options.read_only;
  must_not_write_ = options.must_not_write;
  failed_.reset();
  wrote_ = false;
  statements_.clear();
  if (!ahead) connection_->ForgetReports();
  return std::nullopt;
}

WorkError PostgresWorkSession::FailStatement(WorkError error, bool keep_on_error) {
  if (!keep_on_error || error.session_lost) failed_ = error;
  return error;
}

std::optional<WorkError> PostgresWorkSession::Refuse(const std::string& sql,
                                                     const Parameters& parameters,
                                                     bool keep_on_error, std::string* what) {
  if (connection_->lost()) return LostBefore("statement");
  if (!gid_) return Misuse("statement without a branch: call Start first");
  *what = "statement of " + ToString(*gid_);
  if (failed_) {
    return WorkError{.cause = Cause::kTransactionFailed,
                     .code = failed_->code,
                     .detail = *what +
                               " refused: the branch can only roll back after an earlier error: " +
                               failed_->detail};
  }
  if (connection_->superseded()) return FailStatement(NotPrimary(*what, kOtherServer), false);
  std::string why = WhyRefused(sql);
  if (why.empty() && !order_steps_.empty()) why = WhyNotSerializable(sql);
  if (!why.empty()) {
    return FailStatement(Misuse(*what + " refused: " + why), keep_on_error);
  }
  // Before PostgreSQL 16, RESET changes the level of a running transaction.
  if (snapshot_ && AsciiLowercase(sql).find("transaction_isolation") != std::string::npos) {
    return FailStatement(Misuse(*what + " refused: a snapshot must not name transaction_isolation"),
                         keep_on_error);
  }
  if (parameters.number_with_nul() != 0 || sql.find('\0') != std::string::npos) {
    std::string where = parameters.number_with_nul() != 0
                            ? "parameter $" + std::to_string(parameters.number_with_nul())
                            : "the statement";
    return FailStatement(
        {.cause = Cause::kStatementFailed,
         .code = "22021",
         .detail = *what + ": " + where +
                   " contains a NUL byte, which is invalid in PostgreSQL text: use bytes"},
        keep_on_error);
  }
  if (!order_steps_.empty() && MayScanTidRange(sql)) {
    // If both were off, the planner would still choose the TID scan.
    const auto set =
        connection_->Run("SET LOCAL enable_tidscan = off; SET LOCAL enable_seqscan = on");
    if (const auto* failure = std::get_if<Failure>(&set)) return Failed(*failure, *what, false);
  }
  if (auto error = RenewIdleLimit(*what)) return error;
  if (!wrote_ && statements_.size() <= kTextsMax) statements_ += sql + "\n";
  return std::nullopt;
}

// The server counts the idle time from the end of the last statement.
std::optional<WorkError> PostgresWorkSession::RenewIdleLimit(const std::string& what) {
  const auto now = std::chrono::steady_clock::now();
  if (!deadline_ || now <= idle_limit_set_ + kIdleLimitAge) return std::nullopt;
  idle_limit_set_ = now;
  const auto set = connection_->Run(PostgresIdleLimit(*deadline_ - now));
  const auto* failure = std::get_if<Failure>(&set);
  return failure == nullptr ? std::nullopt : std::optional(Failed(*failure, what, false));
}

std::optional<WorkError> PostgresWorkSession::CheckSnapshot(const std::string& what) {
  const auto failure = snapshot_ ? CheckTablesUnchanged(*connection_) : std::nullopt;
  return failure ? std::optional(Failed(*failure, what, false)) : std::nullopt;
}

std::optional<WorkError> PostgresWorkSession::MarkSavepoint(const std::string& what) {
  auto marked = connection_->Run(std::string("SAVEPOINT ") + kSavepoint);
  auto* failure = std::get_if<Failure>(&marked);
  return failure == nullptr ? std::nullopt : std::optional(Failed(*failure, what, false));
}

std::optional<WorkError> PostgresWorkSession::ReleaseSavepoint(const std::string& what) {
  auto released = connection_->Run(std::string("RELEASE ") + kSavepoint);
  auto* failure = std::get_if<Failure>(&released);
  return failure == nullptr ? std::nullopt : std::optional(Failed(*failure, what, false));
}

bool PostgresWorkSession::UndoToSavepoint() {
  auto undone =
      connection_->Run(std::string("ROLLBACK TO ") + kSavepoint + "; RELEASE " + kSavepoint);
  return std::holds_alternative<PgResult>(undone);
}

WorkError PostgresWorkSession::Failed(const Failure& failure, const std::string& what,
                                      bool marked) {
  const bool kept = marked && !failure.lost && UndoToSavepoint();
  WorkError error = Error(CauseOfStatement(failure.code, failure.message), failure, what);
  if (error.cause == Cause::kReadOnlyViolation && !read_only_ && freshness_.database_read_only()) {
    error.cause = Cause::kNotPrimary;
    error = Retire(std::move(error));
  }
  error.session_lost = connection_->lost();
  return FailStatement(std::move(error), kept);
}

std::variant<PgResult, WorkError> PostgresWorkSession::Send(const std::string& sql,
                                                            const std::vector<Value>& values,
                                                            bool keep_on_error,
                                                            const Connection::TakeRow& take,
                                                            const HeldRows* held) {
  const Parameters parameters(values);
  std::string what;
  if (auto refused = Refuse(sql, parameters, keep_on_error, &what)) return *std::move(refused);
  if (keep_on_error) {
    if (auto error = MarkSavepoint(what)) return *std::move(error);
  }
  auto answer = connection_->RunOne(sql, parameters, take);
  if (auto* failure = std::get_if<Failure>(&answer)) return Failed(*failure, what, keep_on_error);
  if (!connection_->text_is_utf8()) {
    auto back = connection_->Run("SET client_encoding = UTF8");
    if (auto* failure = std::get_if<Failure>(&back)) return Failed(*failure, what, keep_on_error);
  }
  if (auto error = CheckSnapshot(what)) return *std::move(error);
  if (keep_on_error && held != nullptr && held->Exceed(1)) {
    // The caller receives an error, and continues as if the statement had had no effect.
    if (!UndoToSavepoint()) {
      return FailStatement({.cause = Cause::kTransactionFailed,
                            .detail = what + ": its result is too large, and it can't be undone",
                            .session_lost = connection_->lost()},
                           false);
    }
  } else if (keep_on_error) {
    if (auto error = ReleaseSavepoint(what)) return *std::move(error);
  }
  if (auto error = RenewIdleLimit(what)) return *std::move(error);
  auto& result = std::get<PgResult>(answer);
  if (HasChanged(result)) wrote_ = true;
  return std::move(result);
}

uint64_t PostgresWorkSession::CountOf(const PgResult& result, const std::string& sql) {
  return result.columns() == 0 || !IsRead(sql) ? result.affected_rows() : 0;
}

std::variant<ResultSet, WorkError> PostgresWorkSession::Execute(
    const std::string& sql, const std::vector<Value>& parameters, bool keep_on_error) {
  if (ahead_ && ahead_->statements > 0) return ExecuteAhead(sql);
  freshness_.NoteStatement(sql, parameters);
  // A query sends its rows while it runs. Any other statement has done its work before the first
  // row, so cancelling it would gain nothing and lose the branch.
  const bool may_stop = FitForCursor(sql) == CursorFit::kYes;
  HeldRows rows;
  bool stopped = false;
  auto take = [&](const PgResult& row) {
    if (rows.Add(row)) return true;
    rows.Take();  // They will not be returned.
    stopped = may_stop && rows.Exceed(kReadToEnd);
    return !stopped;
  };
  auto answer = Send(sql, parameters, keep_on_error, take, &rows);
  auto* error = std::get_if<WorkError>(&answer);
  if (error != nullptr && (!stopped || error->code != kCanceled)) return std::move(*error);
  if (rows.Exceed(1)) {
    WorkError refusal{.cause = Cause::kStatementFailed,
                      .code = "OUT_OF_RANGE",
                      .detail = "statement of " + ToString(*gid_) + ": the result has more than " +
                                std::to_string(kResultRowsMax) + " rows or " +
                                std::to_string(kResultBytesMax) +
                                " bytes: stream it, or read it in parts (LIMIT, or DECLARE CURSOR"
                                " and FETCH)",
                      .session_lost = connection_->lost()};
    if (failed_) failed_ = refusal;  // It was cancelled, and not undone.
    return refusal;
  }
  const PgResult& result = std::get<PgResult>(answer);
  return ResultSet{
      .columns = ColumnsOf(result), .rows = rows.Take(), .rows_affected = CountOf(result, sql)};
}

PrepareAnswer PostgresWorkSession::No(WorkError error) {
  Clean();
  error.session_lost = error.session_lost || connection_->lost();
  return {.vote = Vote::kNo, .error = std::move(error)};
}

PrepareAnswer PostgresWorkSession::Prepare() {
  if (connection_->lost()) return {.vote = Vote::kNo, .error = LostBefore("PREPARE")};
  if (!gid_) return {.vote = Vote::kNo, .error = Misuse("PREPARE without a branch")};
  if (failed_) {
    return No({.cause = Cause::kTransactionFailed,
               .code = failed_->code,
               .detail = "PREPARE of " + ToString(*gid_) + " on " + resource_ +
                         ": an earlier statement failed: " + failed_->detail});
  }
  if (server_.in_recovery || snapshot_) return EndOnStandby();
  if (auto answer = RefuseIfWritable()) return *std::move(answer);
  if (ahead_) return PrepareAhead();
  if (connection_->superseded())
    return No(NotPrimary("PREPARE of " + ToString(*gid_), kOtherServer));
  if (!wrote_ && (order_steps_.empty() || MutantOn(Mutant::kOrderedReaderEndsEarly))) {
    if (auto answer = TryReadOnly()) return *std::move(answer);
  }
  return PrepareWriter();
}

// SQL can turn transaction_read_only off, and on again after a write.
std::optional<PrepareAnswer> PostgresWorkSession::RefuseIfWritable() {
  if (!must_not_write_) return std::nullopt;
  const std::string what = "end of the read-only branch " + ToString(*gid_);
  // A write to a foreign table assigns no transaction id, and PREPARE refuses it.
  const auto answer =
      connection_->Run("SELECT pg_catalog.pg_current_xact_id_if_assigned() IS NULL");
  if (const auto* failure = std::get_if<Failure>(&answer))
    return No(Error(CauseOfStatement(failure->code, failure->message), *failure, what));
  if (std::get<PgResult>(answer).IsTrue(0, 0)) return std::nullopt;
  return No({.cause = Cause::kPermission,
             .detail = what + " on " + resource_ +
                       ": it has written, but the service has only a read grant"});
}

// On a standby nothing can be prepared, written or notified. Still use ROLLBACK, not COMMIT: the
// server may have been promoted since, and the branch may have made itself writable.
PrepareAnswer PostgresWorkSession::EndOnStandby() {
  const std::string what = "end of the read-only branch " + ToString(*gid_);
  if (wrote_) return No(Misuse(what + " on " + resource_ + ": it has written to a former standby"));
  if (Clean()) return {.vote = Vote::kReadOnly};
  return No({.cause = Cause::kConnectionLost,
             .detail = what + " on " + resource_ + ": the session on the standby is lost"});
}

// Two or three round trips: see read_only.h. In case of doubt, the branch is prepared.
std::optional<PrepareAnswer> PostgresWorkSession::TryReadOnly() {
  if (connection_->reports().notified) return std::nullopt;
  std::string what = "end of the read-only branch " + ToString(*gid_);
  auto answer = connection_->Run(AskForChanges(statements_));
  if (auto* changes = std::get_if<PgResult>(&answer)) {
    if (!changes->IsTrue(0, 0)) return std::nullopt;
    if (changes->IsTrue(0, 1)) answer = connection_->Run(kAskForLocks);
  }
  if (auto* failure = std::get_if<Failure>(&answer)) {
    return No(Error(CauseOfStatement(failure->code, failure->message), *failure, what));
  }
  if (!std::get<PgResult>(answer).IsTrue(0, 0)) return std::nullopt;
  // COMMIT and not ROLLBACK: under SERIALIZABLE, reads are valid only if COMMIT succeeds.
  pipeline_.Forget();
  answer = connection_->Run("COMMIT; " + reset_sql_);
  if (auto* failure = std::get_if<Failure>(&answer)) {
    return No(Error(CauseOfStatement(failure->code, failure->message), *failure, what));
  }
  freshness_.NoteReset(std::get<PgResult>(answer));
  gid_.reset();
  return PrepareAnswer{.vote = Vote::kReadOnly};
}

// One round trip, in the simple protocol. PREPARE TRANSACTION can be in the middle: it ends the
// explicit transaction, and the remaining statements run in a new one. If it fails, they are
// skipped. Its command tag shows whether it took effect: in a failed transaction it "succeeds" with
// the tag ROLLBACK.
PrepareAnswer PostgresWorkSession::PrepareWriter() {
  const std::string what = "PREPARE of " + ToString(*gid_);
  pipeline_.Forget();
  const Answers answers = connection_->RunPrepare(
      (order_steps_.empty() ? "" : Joined(order_steps_) + "; ") + Joined(StepsToPrepare(Proof())) +
      "; PREPARE TRANSACTION " + PostgresLiteral(*gid_) + "; " + reset_sql_);
  std::optional<GivenVote> vote;
  bool prepared = false;
  for (const PgResult& result : answers.results) {
    if (!vote && result.tag() == "SELECT 1") vote = VoteOf(result);
    if (result.tag() == "PREPARE TRANSACTION") prepared = true;
  }
  if (!prepared) {
    if (!answers.failure) {
      return No({.cause = Cause::kMisuse,
                 .detail = what + " on " + resource_ +
                           ": nothing was prepared: the transaction had already failed or ended"});
    }
    // If the session is lost, the branch may be prepared. session_lost signals that, and the
    // recovery scan finds out.
    return No(Error(CauseOfPrepare(answers.failure->code, answers.failure->message),
                    *answers.failure, what));
  }
  // A session that could not be reset, as after a late cancel, must not run another branch. Its
  // vote remains valid.
  if (answers.failure) {
    connection_->Drop();
  } else {
    vote->position.to = LsnOf(answers.results.back().Text(0, 1));
    freshness_.NoteReset(answers.results.back());
  }
  // As in ReadResetResults: all statements of one message saw the settings from before that
  // message.
  if (vote->evidence.replicated) vote->evidence.replicated = connection_->IsSynchronous();
  return Yes(*vote);
}

history::Proof PostgresWorkSession::Proof() const {
  if (server_.has_position()) return history::Proof::kPosition;
  return connection_->takes_rows() ? history::Proof::kRow : history::Proof::kNone;
}

PostgresWorkSession::GivenVote PostgresWorkSession::VoteOf(const PgResult& answer) const {
  return {.evidence = {.xid = answer.Number(0, 0),
                       .identity = server_.identity,
                       .timeline = server_.timeline,
                       .replicated = answer.IsTrue(0, 1)},
          .position = {.from = LsnOf(answer.Text(0, 2))}};
}

// For a branch that is prepared.
PrepareAnswer PostgresWorkSession::Yes(const GivenVote& vote) {
  const std::string what = "PREPARE of " + ToString(*gid_);
  gid_.reset();
  idle_since_ = std::chrono::steady_clock::now();
  if (connection_->reports().unreplicated) {
    // A failover would lose the branch. A rollback would wait for the same standby, so it is left
    // to the recovery scan.
    connection_->Drop();
    return {.vote = Vote::kNo,
            .error = {.cause = Cause::kUnavailable,
                      .detail = what + " on " + resource_ +
                                ": the wait for the synchronous standby was interrupted",
                      .session_lost = true}};
  }
  // The recovery scan rolls these back, on the server that is the primary by then.
  if (connection_->superseded()) return No(NotPrimary(what, kOtherServer));
  if (freshness_.server_read_only()) {
    return No(NotPrimary(what,
                         "the server has default_transaction_read_only on (if it is the primary, "
                         "set that off for the agent's role)"));
  }
  if (freshness_.MayHaveUsedOldTypes(*connection_)) {
    return No(Retire(
        {.cause = Cause::kSerialization,
         .detail =
             what + " on " + resource_ +
             ": a column that a function names with %TYPE has changed; retry the transaction"}));
  }
  positions_->Note(vote.evidence, vote.position);
  return {.vote = Vote::kYes,
          .evidence = ToString(vote.evidence),
          .stamp = StampAt(*connection_, server_, vote.position.to)};
}

bool PostgresWorkSession::Rollback() {
  if (connection_->lost()) {
    ahead_.reset();
    gid_.reset();
    return false;
  }
  if (!gid_) return true;
  return Clean();
}

FinishAnswer PostgresWorkSession::FinishPrepared(Decision, const Evidence&, JournalState) {
  return {.finish = Finish::kRefused,
          .detail = "PostgreSQL detaches a prepared branch from its session: finish " + resource_ +
                    "'s branches on a finish session",
          .session_lost = connection_->lost()};
}

}  // namespace assent::adapters::postgres
