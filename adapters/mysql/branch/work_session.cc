#include "adapters/mysql/branch/work_session.h"

#include <thread>
#include <utility>

#include "adapters/common/anchor.h"
#include "adapters/common/commit_order.h"
#include "adapters/common/current_server.h"
#include "adapters/common/xid.h"
#include "adapters/mysql/branch/spatial_reads.h"
#include "adapters/mysql/connection/limited_rows.h"
#include "adapters/mysql/connection/statement.h"
#include "adapters/mysql/finish/finish.h"
#include "adapters/mysql/finish/witness.h"
#include "adapters/mysql/replication/history.h"
#include "adapters/mysql/replication/primary.h"
#include "adapters/mysql/sql/screening.h"
#include "base/mutant.h"

namespace assent::adapters::mysql {
namespace {

constexpr char kSetKeepSavepoint[] = "SAVEPOINT assent_keep";
constexpr char kRollBackToKeepSavepoint[] = "ROLLBACK TO SAVEPOINT assent_keep";

WorkError Misuse(std::string detail) {
  return {.cause = Cause::kMisuse, .detail = std::move(detail)};
}

WorkError SessionLost() {
  return {.cause = Cause::kConnectionLost,
          .detail = "the session is lost; open a new one",
          .session_lost = true};
}

std::optional<WorkError> AsWorkError(const Why& why, Cause cause) {
  if (const auto* error = std::get_if<SqlError>(&why))
    return ToWorkError(*error, "identifying the server");
  const auto& reason = std::get<std::optional<std::string>>(why);
  if (!reason) return std::nullopt;
  return WorkError{.cause = cause, .detail = *reason};
}

std::string IsolationName(Isolation isolation) {
  switch (isolation) {
    case Isolation::kDefault:
      return "";
    case Isolation::kReadCommitted:
      return "ISOLATION LEVEL READ COMMITTED";
    case Isolation::kRepeatableRead:
      return "ISOLATION LEVEL REPEATABLE READ";
    case Isolation::kSerializable:
      return "ISOLATION LEVEL SERIALIZABLE";
  }
  return "";
}

// The server undoes a failed statement atomically, unless it consists of several statements. It
// does not undo one that merely returns too many rows, and a query may have called a function, even
// through a view. A query about the previous statement gets no savepoint, because SAVEPOINT would
// become the previous statement.
bool UndoneByServer(const std::string& sql) {
  return OnlyChanges(sql) || FirstWord(sql) == "SHOW" ||
         (OnlyReads(sql) && Mentions(sql, "row_count("));
}

// False also for a query about the previous statement, which must follow it directly.
bool MayReturnManyRows(const std::string& sql) {
  if (FirstWord(sql) == "SHOW") return !Mentions(sql, "warnings") && !Mentions(sql, "errors");
  return !OnlyChanges(sql) && FirstWord(sql) != "GET" && !Mentions(sql, "row_count(") &&
         !Mentions(sql, "found_rows(") &&
         !(Mentions(sql, "@@") && (Mentions(sql, "warning_count") || Mentions(sql, "error_count")));
}

}  // namespace

MysqlWorkSession::MysqlWorkSession(const ConnectOptions& options,
                                   std::unique_ptr<Connection> connection,
                                   std::shared_ptr<FinishMemory> memory,
                                   std::shared_ptr<Shared> shared)
    : options_(options),
      connection_(std::move(connection)),
      identity_(options_),
      memory_(std::move(memory)),
      shared_(std::move(shared)),
      demotions_(options.current_server == nullptr ? 0 : options.current_server->demotions()) {}

MysqlWorkSession::~MysqlWorkSession() {
  heartbeat_.Stop();
  Unpark();
}

std::variant<std::unique_ptr<MysqlWorkSession>, WorkError> MysqlWorkSession::Open(
    const ConnectOptions& options, std::shared_ptr<FinishMemory> memory,
    std::shared_ptr<Shared> shared) {
  const std::string defaults_before = shared->defaults.Get();
  auto opened = Connection::Open(options, Purpose::kWork);
  if (auto* error = std::get_if<WorkError>(&opened)) return std::move(*error);
  std::unique_ptr<MysqlWorkSession> session(
      new MysqlWorkSession(options, std::move(std::get<std::unique_ptr<Connection>>(opened)),
                           std::move(memory), std::move(shared)));
  std::optional<WorkError> error = session->SetUp(defaults_before);
  if (!error) return session;
  error->session_lost = true;
  return *std::move(error);
}

std::optional<WorkError> MysqlWorkSession::SetUp(const std::string& defaults_before) {
  const Heartbeat::Pause pause(heartbeat_);
  std::optional<SqlError> error = defaults_.Learn(*connection_, shared_->defaults, defaults_before);
  if (!error) error = leftovers_.Learn(*connection_);
  if (error) return ToWorkError(*error, "setting up a session");
  if (connection_->login().prepared_statements_max < PreparedQuota::kLimitMin ||
      shared_->quota.scarce())
    DisableStatementCache();
  if (options_.current_server != nullptr) {
    if (auto unfit = AsWorkError(WhyNotPrimaryForWork(*connection_), Cause::kNotPrimary))
      return unfit;
  }
  auto evidence = identity_.ReadEvidence(*connection_);
  if (!evidence.ok()) {
    // Without the identity, a vote has no evidence with which to interpret a later absence.
    Code code = evidence.status().code();
    return WorkError{.cause = code == Code::kUnavailable        ? Cause::kUnavailable
                              : code == Code::kPermissionDenied ? Cause::kPermission
                                                                : Cause::kConfiguration,
                     .detail = evidence.status().message()};
  }
  evidence_ = options_.witness ? WithWitness(*evidence) : *std::move(evidence);
  return std::nullopt;
}

std::optional<WorkError> MysqlWorkSession::RetireIfDemoted() {
  const CurrentServer* current = options_.current_server.get();
  if (current == nullptr || (!connection_->superseded() && current->demotions() == demotions_))
    return std::nullopt;
  connection_->MarkLost();
  return WorkError{
      .cause = Cause::kNotPrimary,
      .detail = "the session's server is no longer the primary of " + options_.resource,
      .session_lost = true};
}

WorkError MysqlWorkSession::ErrorOf(const SqlError& error, const std::string& what) {
  WorkError work = ToWorkError(error, what);
  if (read_only_ || !MeansReadOnlyServer(error)) return work;
  // A prepared branch is not rolled back here, which would write to the old primary's binary log.
  // The recovery scan ends it on the new primary.
  connection_->MarkLost();
  work.cause = CauseOf(error);
  work.session_lost = true;
  return work;
}

void MysqlWorkSession::DisableStatementCache() {
  connection_->DisableStatementCache();
  routines_.Forget(*connection_);
}

void MysqlWorkSession::Unpark() {
  if (const auto socket = std::exchange(parked_, std::nullopt)) shared_->quota.Unpark(*socket);
}

void MysqlWorkSession::Beat() {
  const bool parked = parked_.has_value();
  Unpark();  // A failure closes the socket.
  connection_->Touch();
  if (parked) Park();
}

Evidence MysqlWorkSession::EvidenceOf(const std::string& gtid) const {
  const Evidence evidence = WithGtid(evidence_, gtid);
  if (!AttachedWhenPrepared()) return evidence;
  return WithPreparer(
      evidence, {.connection_id = facts().connection_id, .server_started = facts().server_started});
}

std::string MysqlWorkSession::LiteralOf() const { return XaLiteral(gid_); }

bool MysqlWorkSession::AttachedWhenPrepared() const {
  return !connection_->facts().detaches_on_prepare;
}

WorkError MysqlWorkSession::StartFailed(const SqlError& error) const {
  return ToWorkError(error, "XA START " + LiteralOf());
}

std::optional<WorkError> MysqlWorkSession::ReadySession(const StartOptions& options) {
  if (auto demoted = RetireIfDemoted()) return Outdated(demoted->detail);
  if (connection_->too_old()) {
    connection_->MarkLost();
    return Outdated(kSessionTooOld);
  }
  bool renewed = false;
  std::optional<SqlError> error = leftovers_.BeforeBranch(*connection_, &renewed);
  if (error || !defaults_.StillHold(*connection_, !renewed)) {
    if (connection_->lost()) return StartFailed(error.value_or(connection_->Failed()));
    connection_->MarkLost();
    return Outdated(error ? error->message
                          : "the server's defaults or the user's grants have changed");
  }
  if (renewed) {
    timeouts_ = {};
    routines_.Forget(*connection_);
  }
  error = timeouts_.Apply(*connection_, options, options_.statement_timeout);
  return error ? std::optional(StartFailed(*error)) : std::nullopt;
}

// Applies only to the next transaction.
std::optional<SqlError> MysqlWorkSession::SetCharacteristics(const StartOptions& options) {
  std::string text = IsolationName(options.isolation);
  if (ordered_ && MutantOn(Mutant::kOrderedReadsUnlocked)) text.clear();
  if (options.read_only && !ordered_) text += text.empty() ? "READ ONLY" : ", READ ONLY";
  if (text.empty()) return std::nullopt;
  return connection_->Run("SET TRANSACTION " + text);
}

std::optional<WorkError> MysqlWorkSession::Begin(const StartOptions& options) {
  std::optional<SqlError> failed = SetCharacteristics(options);
  // XA START would take its snapshot only at the first read.
  if (!failed)
    failed = connection_->Run(snapshot_ ? "START TRANSACTION WITH CONSISTENT SNAPSHOT"
                                        : "XA START " + LiteralOf());
  if (!failed && ordered_) failed = connection_->Run(InnodbOrderSql(gid_));
  // The branch must write its row for the commit order guard, so a savepoint replaces READ ONLY.
  if (!failed && ordered_ && read_only_) failed = connection_->Run("SAVEPOINT assent_reader");
  if (failed) return ordered_ ? ErrorOf(*failed, "XA START " + LiteralOf()) : StartFailed(*failed);
  if (!snapshot_) return std::nullopt;
  return AsWorkError(WhyNotPrimaryForWork(*connection_), Cause::kNotPrimary);
}

std::optional<WorkError> MysqlWorkSession::Start(const Gid& gid, const StartOptions& options) {
  const Heartbeat::Pause pause(heartbeat_);
  const Announced announced = std::exchange(announced_, {});
  if (connection_->lost()) return SessionLost();
  if (state_ != State::kIdle) {
    return Misuse("XA START of " + ToString(gid) + " while the session still has branch " +
                  ToString(gid_) + (state_ == State::kPrepared ? ", prepared" : ", active"));
  }
  // A crash loses a prepared branch without writes, and recovery would then abort the transaction.
  if (gid.bqual.mode == Mode::kParallel && (!options.read_only || options.ordered) &&
      !options_.witness) {
    return Misuse("parallel commit needs witness = true for resource " + options_.resource +
                  ": set it in the agent's configuration, or begin with two-phase commit");
  }
  if (options.ordered && options.must_not_write) {
    return Misuse("a serializable branch needs a write grant for resource " + options_.resource +
                  ": read from a snapshot instead");
  }
  ordered_ = options.ordered;
  snapshot_ = options.snapshot;
  gid_ = gid;
  read_only_ = options.read_only;
  must_not_write_ = options.must_not_write;
  first_failure_.reset();
  ahead_.reset();
  routines_.WorkOver();
  Unpark();
  std::optional<WorkError> error = ReadySession(options);
  if (!error && MaySendAhead(announced, options)) error = StartAhead(announced, options);
  if (!error && !ahead_) {
    error = Begin(options);
    connection_->tracked() = {};  // Ignore the adapter's own changes.
  }
  if (!error) {
    state_ = State::kActive;
    return std::nullopt;
  }
  // Outside a transaction, this only clears the one-shot SET TRANSACTION, which must not affect the
  // next branch.
  if (!connection_->lost() && connection_->Run("ROLLBACK")) connection_->MarkLost();
  error->session_lost = connection_->lost();
  return error;
}

WorkError MysqlWorkSession::StatementFailed(const std::string& sql, WorkError error, bool dooms) {
  error.session_lost = connection_->lost();
  if ((dooms || error.session_lost) && !first_failure_) {
    constexpr size_t kShownMax = 200;
    first_failure_ =
        FirstFailure{.code = error.code,
                     .detail = "\"" + sql.substr(0, kShownMax) + "\" failed earlier with " +
                               std::string(CauseName(error.cause)) + ": " + error.detail};
  }
  return error;
}

std::optional<WorkError> MysqlWorkSession::Refuse(const std::string& sql, bool keep_on_error) {
  if (connection_->lost()) return SessionLost();
  if (state_ != State::kActive) return Misuse("no branch is open on this session");
  if (first_failure_) {
    return WorkError{.cause = Cause::kTransactionFailed,
                     .code = first_failure_->code,
                     .detail = "the branch can only roll back: " + first_failure_->detail};
  }
  // The server may have ended the branch, and would autocommit this statement.
  if (ahead_ && (ahead_->prepare || ahead_->answered < ahead_->statements)) {
    return Misuse("this statement is not the next announced statement");
  }
  if (auto demoted = RetireIfDemoted()) return StatementFailed(sql, *std::move(demoted), true);
  const bool reader = must_not_write_ || (ordered_ && read_only_);
  if (auto refusal = snapshot_ ? ScreenSnapshot(sql) : reader ? ScreenReader(sql) : Screen(sql)) {
    if (must_not_write_ && !snapshot_ && !Screen(sql))
      *refusal = {Cause::kPermission, refusal->why + " (the caller has no write grant)"};
    return StatementFailed(sql, {.cause = refusal->cause, .detail = refusal->why}, !keep_on_error);
  }
  if (auto refusal = ordered_ || snapshot_ ? ScreenFullText(sql) : std::nullopt)
    return StatementFailed(sql, Misuse(refusal->why), !keep_on_error);
  if (auto error = ordered_ ? SpatialReads(sql).Check(*connection_) : std::nullopt) {
    const bool dooms = !keep_on_error || error->cause != Cause::kMisuse;
    return StatementFailed(sql, *std::move(error), dooms);
  }
  leftovers_.NoteStatement(sql);
  if (auto error = defaults_.BeforeStatement(*connection_, sql))
    return StatementFailed(sql, ToWorkError(*error, "before the statement"), true);
  return std::nullopt;
}

std::optional<WorkError> MysqlWorkSession::SetSavepointIfNeeded(const std::string& sql,
                                                                bool keep_on_error,
                                                                bool* savepoint) {
  *savepoint = keep_on_error && !UndoneByServer(sql);
  if (!*savepoint) return std::nullopt;
  auto error = connection_->Run(kSetKeepSavepoint);
  if (!error) return std::nullopt;
  return StatementFailed(sql, ToWorkError(*error, "SAVEPOINT"), true);
}

WorkError MysqlWorkSession::Failed(const std::string& sql, const StatementFailure& failure,
                                   bool keep_on_error, bool savepoint) {
  WorkError error = ErrorOf(failure.error, "statement failed");
  // The server keeps the transaction usable after most failures. The adapter fails the branch
  // instead, so that all databases behave alike.
  bool dooms = !keep_on_error || EndsBranch(failure.error, facts().rollback_on_timeout) ||
               (failure.took_effect && !savepoint);
  // The server has already undone a failed query, and a rollback would replace its diagnostics.
  const bool undone = !failure.took_effect && OnlyReads(sql);
  if (!dooms && savepoint && !undone && !connection_->lost()) {
    dooms = connection_->Run(kRollBackToKeepSavepoint).has_value();
  }
  return StatementFailed(sql, std::move(error), dooms);
}

void MysqlWorkSession::SetExecuting(bool executing) {
  MutexLock lock(cancel_mutex_);
  executing_ = executing;
  if (executing) cancelled_ = false;
}

bool MysqlWorkSession::WasCancelled() {
  MutexLock lock(cancel_mutex_);
  return cancelled_;
}

std::optional<WorkError> MysqlWorkSession::RefuseNontransactionalWrites(
    const std::string& sql, std::chrono::steady_clock::time_point begun) {
  const auto took = std::chrono::steady_clock::now() - begun;
  const auto written = NontransactionalWrites(
      *connection_, sql, std::chrono::duration_cast<std::chrono::seconds>(took));
  if (const auto* error = std::get_if<SqlError>(&written)) {
    return ToWorkError(*error, "after the statement");
  }
  const auto& table = std::get<std::optional<std::string>>(written);
  if (!table) return std::nullopt;
  return WorkError{
      .cause = Cause::kNotPreparable,
      .detail =
          "the statement wrote to a table that can't roll back, and its changes remain: " + *table +
          "; make it transactional (ALTER TABLE ... ENGINE=InnoDB), or write to it "
          "outside of distributed transactions"};
}

std::optional<WorkError> MysqlWorkSession::CheckEffects(
    const std::string& sql, std::chrono::steady_clock::time_point begun) {
  Tracked& tracked = connection_->tracked();
  std::optional<SqlError> error;
  if (std::exchange(tracked.charset_changed, false)) {
    // The adapter's strings are always UTF-8, and would be misread in another character set.
    error = connection_->SetNames();
  }
  if (!error && tracked.may_write_nontransactional) {
    error = RollBackNothing(*connection_);
    auto refusal = error ? std::nullopt : RefuseNontransactionalWrites(sql, begun);
    routines_.RuleOut(*connection_);
    if (refusal) return StatementFailed(sql, *std::move(refusal), true);
  }
  if (!error) return std::nullopt;
  return StatementFailed(sql, ToWorkError(*error, "after the statement"), true);
}

std::variant<StatementSuccess, StatementFailure> MysqlWorkSession::Send(
    const std::string& sql, const std::vector<Value>& parameters, RowSink& sink,
    bool may_interrupt) {
  // The server frees the statements of a disconnected session a little later.
  constexpr std::chrono::milliseconds kPauseMax{512};
  const Executing executing(*this);
  for (std::chrono::milliseconds pause{1};; pause *= 2) {
    auto answer = RunStatement(*connection_, sql, parameters, sink, [this, may_interrupt] {
      if (may_interrupt) Cancel();
    });
    const auto* failure = std::get_if<StatementFailure>(&answer);
    // A cancelled GET_LOCK or SLEEP returns a value instead of an error.
    if (failure == nullptr && std::get<StatementSuccess>(answer).wanted && WasCancelled()) {
      return StatementFailure{.error = Interrupted(), .took_effect = true};
    }
    if (failure == nullptr || failure->error.number != kErTooManyPrepared) return answer;
    shared_->quota.Exhausted();
    DisableStatementCache();
    const bool hopeless = connection_->login().prepared_statements_max == 0;
    if (!failure->unprepared || hopeless || pause > kPauseMax || WasCancelled()) return answer;
    std::this_thread::sleep_for(pause);
  }
}

std::variant<StatementSuccess, WorkError> MysqlWorkSession::Perform(
    const std::string& sql, const std::vector<Value>& parameters, bool keep_on_error, RowSink& sink,
    bool may_interrupt) {
  bool savepoint = false;
  if (auto error = Refuse(sql, keep_on_error)) return *std::move(error);
  if (auto error = SetSavepointIfNeeded(sql, keep_on_error, &savepoint)) return *std::move(error);
  const auto begun = std::chrono::steady_clock::now();
  auto answer = Send(sql, parameters, sink, may_interrupt);
  if (auto* failure = std::get_if<StatementFailure>(&answer)) {
    return Failed(sql, *failure, keep_on_error, savepoint);
  }
  if (auto error = CheckEffects(sql, begun)) return *std::move(error);
  routines_.NoteStepSucceeded();
  StatementSuccess& ran = std::get<StatementSuccess>(answer);
  if (!ran.too_large.empty()) return TooLarge(sql, keep_on_error, ran.too_large);
  has_written_ = has_written_ || (ran.rows_affected > 0 && !OnlyReads(sql));
  return std::move(ran);
}

std::variant<ResultSet, WorkError> MysqlWorkSession::Execute(const std::string& sql,
                                                             const std::vector<Value>& parameters,
                                                             bool keep_on_error) {
  const Heartbeat::Pause pause(heartbeat_);
  if (ahead_ && ahead_->answered < ahead_->statements) return ExecuteAhead(*ahead_, sql);
  LimitedRows rows;
  // Any statement but a query must run to completion, so that its effects are known.
  auto answer = Perform(sql, parameters, keep_on_error, rows, OnlyReads(sql));
  if (auto* error = std::get_if<WorkError>(&answer)) return std::move(*error);
  if (!rows.too_large().empty()) return TooLarge(sql, keep_on_error, rows.too_large());
  ResultSet result = rows.Take();
  result.rows_affected = std::get<StatementSuccess>(answer).rows_affected;
  result.more_results = std::move(std::get<StatementSuccess>(answer).more_results);
  return result;
}

WorkError MysqlWorkSession::TooLarge(const std::string& sql, bool keep_on_error,
                                     const std::string& why) {
  WorkError refusal{.cause = Cause::kStatementFailed,
                    .code = std::string(CodeName(Code::kOutOfRange)),
                    .detail = why};
  // A caller that continues after an error assumes that the statement was undone.
  const bool marked = keep_on_error && !UndoneByServer(sql);
  if (!marked || !connection_->Run(kRollBackToKeepSavepoint)) return refusal;
  refusal.cause = Cause::kTransactionFailed;
  return StatementFailed(sql, std::move(refusal), true);
}

Result<StatementResult> MysqlWorkSession::ExecuteStreamed(const Statement& statement,
                                                          RowSink& sink) {
  const Heartbeat::Pause pause(heartbeat_);
  if (state_ == State::kActive && !first_failure_ && MayReturnManyRows(statement.sql)) {
    if (auto error = timeouts_.LiftForStream(*connection_)) {
      return StatementResult{.error = StatementFailed(
                                 statement.sql, ToWorkError(*error, "before the statement"), true)};
    }
    leftovers_.NoteOwnChange(*connection_);
  }
  auto answer = Perform(statement.sql, statement.parameters, statement.keep_on_error, sink, true);
  if (auto* error = std::get_if<WorkError>(&answer)) {
    return StatementResult{.error = std::move(*error)};
  }
  StatementSuccess& ran = std::get<StatementSuccess>(answer);
  if (!ran.wanted) {
    return StatementResult{.error =
                               StatementFailed(statement.sql, RowsRejected("statement"), true)};
  }
  return StatementResult{.rows_affected = ran.rows_affected,
                         .more_results = std::move(ran.more_results)};
}

void MysqlWorkSession::BranchOver() {
  state_ = State::kIdle;
  ahead_.reset();
  has_written_ = false;
  leftovers_.AfterBranch(*connection_);
  Park();
}

void MysqlWorkSession::Park() {
  if (connection_->lost() || !connection_->keeps_statements()) return;
  if (shared_->quota.Park(connection_->socket())) {
    parked_ = connection_->socket();
  } else {
    DisableStatementCache();
  }
}

PrepareAnswer MysqlWorkSession::VoteNo(WorkError error) {
  if (!connection_->lost()) Rollback();
  error.session_lost = connection_->lost();
  return PrepareAnswer{.vote = Vote::kNo, .error = std::move(error)};
}

std::vector<std::string> MysqlWorkSession::StepsToPrepare(const std::string& anchor) {
  std::vector<std::string> statements;
  if (ordered_ && read_only_) statements.emplace_back("ROLLBACK TO assent_reader");
  if (options_.witness) statements.push_back(WriteWitness(options_.database, gid_));
  if (!anchor.empty()) {
    if (auto pause = leftovers_.PauseTracking()) statements.push_back(*std::move(pause));
    statements.push_back(anchor);
  }
  statements.push_back("XA END " + LiteralOf());
  statements.push_back("XA PREPARE " + LiteralOf());
  return statements;
}

bool MysqlWorkSession::TakesRows() const {
  return options_.current_server != nullptr && options_.current_server->takes_rows();
}

std::optional<WorkError> MysqlWorkSession::EndAndPrepare() {
  std::optional<SqlError> error;
  if (ahead_ && ahead_->prepare) {
    error = ahead_->progress.error;
  } else {
    const std::string anchor = AnchorSql(gid_, options_.database);
    const bool proves = TakesRows();
    // The table is optional. After an error that ends the branch, XA END fails too.
    if (!proves && !has_written_ && !options_.witness && !ordered_) {
      (void)connection_->Run(anchor);
    }
    connection_->tracked().gtid.clear();
    error = RunWhileWritable(*connection_, StepsToPrepare(proves ? OptionalBlock(anchor) : ""));
  }
  if (!error) return RetireIfDemoted();
  std::string doing = "XA END and XA PREPARE " + LiteralOf();
  if (options_.witness && error->message.find(kWitnessTable) != std::string::npos) {
    doing = "the branch can't write its row into " + std::string(kWitnessTable) +
            " (`assentctl doctor` recreates that table if it is missing)";
  } else if (options_.witness) {
    doing = "INSERT INTO " + std::string(kWitnessTable) + ", " + doing;
  }
  return ErrorOf(*error, doing);
}

PrepareAnswer MysqlWorkSession::Prepare() {
  const Heartbeat::Pause pause(heartbeat_);
  if (connection_->lost()) return VoteNo(SessionLost());
  if (state_ != State::kActive) {
    return PrepareAnswer{.vote = Vote::kNo, .error = Misuse("no branch is open on this session")};
  }
  // One of the statements whose results are unread may have failed.
  if (ahead_ && ahead_->answered < ahead_->statements) {
    return VoteNo(Misuse("PREPARE of " + ToString(gid_) + " before all announced statements"));
  }
  // The server would successfully prepare a branch with a failed statement.
  if (first_failure_) {
    return VoteNo({.cause = Cause::kTransactionFailed,
                   .code = first_failure_->code,
                   .detail = "PREPARE of " + ToString(gid_) + ": " + first_failure_->detail});
  }
  if (auto demoted = RetireIfDemoted()) return VoteNo(*std::move(demoted));
  if (auto error = timeouts_.LiftForPrepare(*connection_))
    return VoteNo(ToWorkError(*error, "SET SESSION max_statement_time"));
  if (snapshot_) return Rollback() ? PrepareAnswer{.vote = Vote::kReadOnly} : VoteNo(SessionLost());
  if (read_only_ && !ordered_) {
    // Only a branch that the server itself kept from writing may vote read-only
    // (docs/internals/protocols.md 14.11). It is not prepared: a read-only branch would vanish with
    // its session or in a crash.
    for (const char* verb : {"XA END ", "XA ROLLBACK "}) {
      if (auto error = connection_->Run(verb + LiteralOf())) {
        return VoteNo(ToWorkError(*error, verb + LiteralOf() + " of a read-only branch"));
      }
    }
    BranchOver();
    return PrepareAnswer{.vote = Vote::kReadOnly};
  }
  // If the connection was lost, the state is unknown; the recovery scan finds a prepared branch.
  if (auto error = EndAndPrepare()) return VoteNo(*std::move(error));
  // OK is sufficient proof. Unlike PostgreSQL, which answers the PREPARE of a failed transaction
  // with success, these servers return OK only for a branch that is now listed. (Tested with an
  // undone failed statement, a deadlock victim, another gid, and no branch at all.) XA RECOVER
  // would cost a privilege and a round trip, and add no information.
  const std::string gtid = connection_->tracked().gtid;
  if (AttachedWhenPrepared()) {
    state_ = State::kPrepared;
  } else {
    BranchOver();
  }
  return PrepareAnswer{.vote = Vote::kYes,
                       .evidence = EvidenceOf(gtid),
                       .stamp = StampAt(connection_->facts(), options_, gtid)};
}

bool MysqlWorkSession::Rollback() {
  const Heartbeat::Pause pause(heartbeat_);
  if (connection_->lost()) return false;
  if (state_ != State::kActive) return true;
  // XA END fails if the branch is already ended or prepared, or the server has rolled it back
  // (MariaDB 1399; MySQL 1614, which still ends it). The result of XA ROLLBACK then decides.
  if (!snapshot_) (void)connection_->Run("XA END " + LiteralOf());
  if (connection_->Run(snapshot_ ? "ROLLBACK AND NO CHAIN NO RELEASE"
                                 : "XA ROLLBACK " + LiteralOf())) {
    // The session's state is unknown; closing it rolls the branch back.
    connection_->MarkLost();
    return false;
  }
  BranchOver();
  return true;
}

void MysqlWorkSession::Cancel() {
  MutexLock lock(cancel_mutex_);
  if (!executing_) return;
  cancelled_ = true;
  connection_->KillQuery();
}

FinishAnswer MysqlWorkSession::FinishPrepared(Decision decision, const Evidence& evidence,
                                              JournalState journal) {
  const Heartbeat::Pause pause(heartbeat_);
  if (connection_->lost() || RetireIfDemoted()) {
    return FinishAnswer{.finish = Finish::kTransient,
                        .detail = "the session is lost; use a finish session",
                        .session_lost = true,
                        .no_effect = true};
  }
  if (state_ != State::kPrepared) {
    return FinishAnswer{.finish = Finish::kTransient,
                        .detail =
                            "no prepared branch is attached to this session; use a finish "
                            "session",
                        .no_effect = true};
  }
  FinishAnswer answer =
      FinishOwn(*connection_, *memory_,
                {.decision = decision, .gid = gid_, .evidence = evidence, .journal = journal});
  bool over = answer.finish != Finish::kTransient && answer.finish != Finish::kRefused;
  if (over) BranchOver();
  return answer;
}

}  // namespace assent::adapters::mysql
