#include "adapters/mysql/work_session.h"

#include <algorithm>
#include <cstdio>
#include <utility>

#include "adapters/common/xid.h"
#include "adapters/mysql/finish.h"
#include "adapters/mysql/limited_rows.h"
#include "adapters/mysql/screening.h"
#include "adapters/mysql/statement.h"
#include "adapters/mysql/witness.h"

namespace assent::adapters::mysql {
namespace {

constexpr char kKeep[] = "SAVEPOINT assent_keep";
constexpr char kBackToKept[] = "ROLLBACK TO SAVEPOINT assent_keep";

WorkError Misuse(std::string detail) {
  return {.cause = Cause::kMisuse, .detail = std::move(detail)};
}

WorkError SessionLost() {
  return {.cause = Cause::kConnectionLost,
          .detail = "the session was lost before; open another",
          .session_lost = true};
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

// The server undoes a failed statement by itself, all or nothing, except where one statement is
// many. What one did that gives more rows than are taken, it does not: a query may have called a
// function, in a view, too.
bool UndoneByServer(const std::string& sql) { return OnlyChanges(sql); }

}  // namespace

MysqlWorkSession::MysqlWorkSession(const ConnectOptions& options,
                                   std::unique_ptr<Connection> connection,
                                   std::shared_ptr<FinishMemory> memory)
    : options_(options),
      connection_(std::move(connection)),
      identity_(options_),
      memory_(std::move(memory)) {}

std::variant<std::unique_ptr<MysqlWorkSession>, WorkError> MysqlWorkSession::Open(
    const ConnectOptions& options, std::shared_ptr<FinishMemory> memory) {
  auto opened = Connection::Open(options, Purpose::kWork);
  if (auto* error = std::get_if<WorkError>(&opened)) return std::move(*error);
  std::unique_ptr<MysqlWorkSession> session(new MysqlWorkSession(
      options, std::move(std::get<std::unique_ptr<Connection>>(opened)), std::move(memory)));
  if (auto error = session->leftovers_.Learn(*session->connection_)) {
    WorkError work = ToWorkError(*error, "setting up a session");
    work.session_lost = true;
    return work;
  }
  auto why_not = session->memory_->succession.WhyNot(*session->connection_);
  if (auto* error = std::get_if<SqlError>(&why_not)) {
    WorkError work = ToWorkError(*error, "asking which server this is");
    work.session_lost = true;
    return work;
  }
  if (auto& why = std::get<std::optional<std::string>>(why_not)) {
    return WorkError{.cause = Cause::kUnavailable, .detail = *std::move(why), .session_lost = true};
  }
  auto evidence = session->identity_.ReadEvidence(*session->connection_);
  if (!evidence.ok()) {
    // Without it a vote would carry no evidence, and an absence could never be judged.
    Code code = evidence.status().code();
    return WorkError{.cause = code == Code::kUnavailable        ? Cause::kUnavailable
                              : code == Code::kPermissionDenied ? Cause::kPermission
                                                                : Cause::kConfiguration,
                     .detail = evidence.status().message(),
                     .session_lost = true};
  }
  session->evidence_ = options.witness ? WithWitness(*evidence) : *std::move(evidence);
  return session;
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

std::optional<SqlError> MysqlWorkSession::ApplyTimeouts(const StartOptions& options) {
  std::string assignments;
  auto assign = [&assignments](const std::string& text) {
    assignments += (assignments.empty() ? "" : ", ") + text;
  };
  std::optional<int64_t> seconds;
  if (options.lock_timeout) {
    constexpr int64_t kSecondsMax = 31'536'000;  // The greatest lock_wait_timeout.
    seconds = std::clamp<int64_t>((options.lock_timeout->count() + 999) / 1000, 1, kSecondsMax);
  }
  if (seconds != lock_timeout_seconds_) {
    std::string value = seconds ? std::to_string(*seconds) : "DEFAULT";
    assign("innodb_lock_wait_timeout=" + value);
    assign("lock_wait_timeout=" + value);  // Metadata locks, as of ALTER TABLE elsewhere.
  }
  if (options_.statement_timeout.count() > 0 && !statement_timeout_set_) {
    if (facts().flavour == Flavour::kMariadb) {
      char value[32];
      std::snprintf(value, sizeof value, "%.3f",
                    static_cast<double>(options_.statement_timeout.count()) / 1000);
      assign(std::string("max_statement_time=") + value);
    } else {
      // Ends SELECT only; for others there is the read time-out of the connection.
      assign("max_execution_time=" + std::to_string(options_.statement_timeout.count()));
    }
  }
  if (assignments.empty()) return std::nullopt;
  if (auto error = connection_->Run("SET SESSION " + assignments)) return error;
  lock_timeout_seconds_ = seconds;
  statement_timeout_set_ = options_.statement_timeout.count() > 0;
  return std::nullopt;
}

std::optional<SqlError> MysqlWorkSession::ReadySession(const StartOptions& options) {
  bool renewed = false;
  std::optional<SqlError> error = leftovers_.BeforeBranch(*connection_, &renewed);
  if (renewed) {
    lock_timeout_seconds_.reset();
    statement_timeout_set_ = false;
    routines_.Forget(*connection_);
  }
  return error ? error : ApplyTimeouts(options);
}

// For the next transaction alone.
std::optional<SqlError> MysqlWorkSession::SetCharacteristics(const StartOptions& options) {
  std::string text = IsolationName(options.isolation);
  if (options.read_only) text += text.empty() ? "READ ONLY" : ", READ ONLY";
  if (text.empty()) return std::nullopt;
  return connection_->Run("SET TRANSACTION " + text);
}

std::optional<WorkError> MysqlWorkSession::Start(const Gid& gid, const StartOptions& options) {
  const Announced announced = std::exchange(announced_, {});
  if (connection_->lost()) return SessionLost();
  if (state_ != State::kIdle) {
    return Misuse("XA START of " + ToString(gid) + " while the session still has branch " +
                  ToString(gid_) + (state_ == State::kPrepared ? ", prepared" : ", active"));
  }
  gid_ = gid;
  read_only_ = options.read_only;
  doom_.reset();
  ahead_.reset();
  routines_.WorkOver();
  std::optional<SqlError> error = ReadySession(options);
  if (!error && MayGoAhead(announced, options)) error = StartAhead(announced, options);
  if (!error && !ahead_) {
    error = SetCharacteristics(options);
    if (!error) error = connection_->Run("XA START " + LiteralOf());
    connection_->tracked() = {};  // That was us.
  }
  if (!error) {
    state_ = State::kActive;
    return std::nullopt;
  }
  WorkError work = ToWorkError(*error, "XA START " + LiteralOf());
  // Outside of a transaction this does nothing but forget the one-shot SET TRANSACTION, which must
  // not hit the next branch.
  if (!connection_->lost() && connection_->Run("ROLLBACK")) connection_->MarkLost();
  work.session_lost = connection_->lost();
  return work;
}

WorkError MysqlWorkSession::StatementFailed(const std::string& sql, WorkError error, bool dooms) {
  error.session_lost = connection_->lost();
  if ((dooms || error.session_lost) && !doom_) {
    constexpr size_t kShownMax = 200;
    doom_ = Doom{.code = error.code,
                 .detail = "\"" + sql.substr(0, kShownMax) + "\" failed before with " +
                           std::string(CauseName(error.cause)) + ": " + error.detail};
  }
  return error;
}

std::optional<WorkError> MysqlWorkSession::Refuse(const std::string& sql, bool keep_on_error) {
  if (connection_->lost()) return SessionLost();
  if (state_ != State::kActive) return Misuse("no branch is open on this session");
  if (doom_) {
    return WorkError{.cause = Cause::kTransactionFailed,
                     .code = doom_->code,
                     .detail = "the branch can only roll back: " + doom_->detail};
  }
  // The server may have ended the branch, and would commit this by itself.
  if (ahead_ && (ahead_->prepare || ahead_->answered < ahead_->statements)) {
    return Misuse("this statement is not the next of those that were announced");
  }
  if (auto refusal = Screen(sql)) {
    return StatementFailed(sql, {.cause = refusal->cause, .detail = refusal->why}, !keep_on_error);
  }
  leftovers_.NoteStatement(sql);
  return std::nullopt;
}

std::optional<WorkError> MysqlWorkSession::Mark(const std::string& sql, bool keep_on_error,
                                                bool* savepoint) {
  *savepoint = keep_on_error && !UndoneByServer(sql);
  if (!*savepoint) return std::nullopt;
  auto error = connection_->Run(kKeep);
  if (!error) return std::nullopt;
  return StatementFailed(sql, ToWorkError(*error, "SAVEPOINT"), true);
}

WorkError MysqlWorkSession::Failed(const std::string& sql, const StatementFailure& failure,
                                   bool keep_on_error, bool savepoint) {
  WorkError error = ToWorkError(failure.error, "statement failed");
  // The server goes on after most failures; we don't, so that all databases behave alike.
  bool dooms = !keep_on_error || EndsBranch(failure.error, facts().rollback_on_timeout) ||
               (failure.took_effect && !savepoint);
  if (!dooms && savepoint && !connection_->lost()) {
    dooms = connection_->Run(kBackToKept).has_value();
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

std::optional<WorkError> MysqlWorkSession::RefuseIfNotTakenBack(
    const std::string& sql, std::chrono::steady_clock::time_point begun) {
  const auto took = std::chrono::steady_clock::now() - begun;
  const auto written =
      WrittenForGood(*connection_, sql, std::chrono::duration_cast<std::chrono::seconds>(took));
  if (const auto* error = std::get_if<SqlError>(&written)) {
    return ToWorkError(*error, "after the statement");
  }
  const auto& table = std::get<std::optional<std::string>>(written);
  if (!table) return std::nullopt;
  return WorkError{
      .cause = Cause::kNotPreparable,
      .detail = "the statement wrote to a table that can't roll back, and what it wrote stays: " +
                *table +
                "; make it transactional (ALTER TABLE ... ENGINE=InnoDB), or write to it "
                "outside of distributed transactions"};
}

std::optional<WorkError> MysqlWorkSession::LookAfter(const std::string& sql,
                                                     std::chrono::steady_clock::time_point begun) {
  Tracked& tracked = connection_->tracked();
  std::optional<SqlError> error;
  if (std::exchange(tracked.foreign_text, false)) {
    // Texts would be taken for those of another character set. They are UTF-8 here, always.
    error = connection_->Run("SET NAMES utf8mb4 COLLATE utf8mb4_general_ci");
  }
  if (!error && tracked.may_write_for_good) {
    error = RollBackNothing(*connection_);
    auto refusal = error ? std::nullopt : RefuseIfNotTakenBack(sql, begun);
    routines_.RuleOut(*connection_);
    if (refusal) return StatementFailed(sql, *std::move(refusal), true);
  }
  if (!error) return std::nullopt;
  return StatementFailed(sql, ToWorkError(*error, "after the statement"), true);
}

std::variant<Ran, WorkError> MysqlWorkSession::Perform(const std::string& sql,
                                                       const std::vector<Value>& parameters,
                                                       bool keep_on_error, RowSink& sink,
                                                       bool may_interrupt) {
  bool savepoint = false;
  if (auto error = Refuse(sql, keep_on_error)) return *std::move(error);
  if (auto error = Mark(sql, keep_on_error, &savepoint)) return *std::move(error);
  const auto begun = std::chrono::steady_clock::now();
  std::variant<Ran, StatementFailure> answer;
  {
    Executing executing(*this);
    answer = RunStatement(*connection_, sql, parameters, sink, [this, may_interrupt] {
      if (may_interrupt) Cancel();
    });
  }
  if (auto* failure = std::get_if<StatementFailure>(&answer)) {
    return Failed(sql, *failure, keep_on_error, savepoint);
  }
  if (auto error = LookAfter(sql, begun)) return *std::move(error);
  routines_.StepWentWell();
  return std::get<Ran>(answer);
}

std::variant<ResultSet, WorkError> MysqlWorkSession::Execute(const std::string& sql,
                                                             const std::vector<Value>& parameters,
                                                             bool keep_on_error) {
  if (ahead_ && ahead_->answered < ahead_->statements) return ExecuteAhead(*ahead_, sql);
  LimitedRows rows;
  // Anything else than a query must be carried out to its end, so that everybody knows what it did.
  auto answer = Perform(sql, parameters, keep_on_error, rows, OnlyReads(sql));
  if (auto* error = std::get_if<WorkError>(&answer)) return std::move(*error);
  if (!rows.too_large().empty()) {
    WorkError refusal{.cause = Cause::kStatementFailed,
                      .code = std::string(CodeName(Code::kOutOfRange)),
                      .detail = rows.too_large()};
    // Who goes on behind an error takes the statement for undone.
    const bool marked = keep_on_error && !UndoneByServer(sql);
    if (!marked || !connection_->Run(kBackToKept)) return refusal;
    refusal.cause = Cause::kTransactionFailed;
    return StatementFailed(sql, std::move(refusal), true);
  }
  ResultSet result = rows.Take();
  result.rows_affected = std::get<Ran>(answer).rows_affected;
  return result;
}

Result<StatementResult> MysqlWorkSession::ExecuteStreamed(const Statement& statement,
                                                          RowSink& sink) {
  auto answer = Perform(statement.sql, statement.parameters, statement.keep_on_error, sink, true);
  if (auto* error = std::get_if<WorkError>(&answer)) {
    return StatementResult{.error = std::move(*error)};
  }
  const Ran& ran = std::get<Ran>(answer);
  if (!ran.wanted) {
    return StatementResult{.error = StatementFailed(statement.sql, NotWanted("statement"), true)};
  }
  return StatementResult{.rows_affected = ran.rows_affected};
}

void MysqlWorkSession::BranchOver() {
  state_ = State::kIdle;
  ahead_.reset();
  rests_since_ = std::chrono::steady_clock::now();
  leftovers_.AfterBranch(*connection_);
}

PrepareAnswer MysqlWorkSession::VoteNo(WorkError error) {
  if (!connection_->lost()) Rollback();
  error.session_lost = connection_->lost();
  return PrepareAnswer{.vote = Vote::kNo, .error = std::move(error)};
}

std::vector<std::string> MysqlWorkSession::StepsToPrepare() const {
  std::vector<std::string> statements;
  if (options_.witness) statements.push_back(WriteWitness(options_.database, gid_));
  statements.push_back("XA END " + LiteralOf());
  statements.push_back("XA PREPARE " + LiteralOf());
  return statements;
}

std::optional<WorkError> MysqlWorkSession::EndAndPrepare() {
  std::optional<SqlError> error;
  if (ahead_ && ahead_->prepare) {
    error = ahead_->progress.error;
  } else {
    connection_->tracked().gtid.clear();
    error = connection_->RunUntilOneFails(StepsToPrepare());
  }
  if (!error) return std::nullopt;
  std::string doing = "XA END and XA PREPARE " + LiteralOf();
  if (options_.witness && error->message.find(kWitnessTable) != std::string::npos) {
    doing = "the branch can't write its row into " + std::string(kWitnessTable) +
            " (`assentctl doctor` makes that table again if it is gone)";
  } else if (options_.witness) {
    doing = "INSERT INTO " + std::string(kWitnessTable) + ", " + doing;
  }
  return ToWorkError(*error, doing);
}

PrepareAnswer MysqlWorkSession::Prepare() {
  if (connection_->lost()) return VoteNo(SessionLost());
  if (state_ != State::kActive) {
    return PrepareAnswer{.vote = Vote::kNo, .error = Misuse("no branch is open on this session")};
  }
  // One of them may have failed.
  if (ahead_ && ahead_->answered < ahead_->statements) {
    return VoteNo(Misuse("PREPARE of " + ToString(gid_) + " before all announced statements"));
  }
  // The server would prepare a branch with a failed statement and say OK.
  if (doom_) {
    return VoteNo({.cause = Cause::kTransactionFailed,
                   .code = doom_->code,
                   .detail = "PREPARE of " + ToString(gid_) + ": " + doom_->detail});
  }
  if (statement_timeout_set_ && facts().flavour == Flavour::kMariadb) {
    // A limit for statements must not cut short what follows.
    if (auto error = connection_->Run("SET SESSION max_statement_time=0")) {
      return VoteNo(ToWorkError(*error, "SET SESSION max_statement_time"));
    }
    statement_timeout_set_ = false;
  }
  if (read_only_) {
    // Only branches that the server itself kept from writing may vote so (docs/protocols.md, 16).
    // Not prepared at all: a read-only branch would vanish with its session or at a crash.
    for (const char* verb : {"XA END ", "XA ROLLBACK "}) {
      if (auto error = connection_->Run(verb + LiteralOf())) {
        return VoteNo(ToWorkError(*error, verb + LiteralOf() + " of a read-only branch"));
      }
    }
    BranchOver();
    return PrepareAnswer{.vote = Vote::kReadOnly};
  }
  // If the connection was lost, nobody knows; if the branch is prepared, the scan finds it.
  if (auto error = EndAndPrepare()) return VoteNo(*std::move(error));
  // OK is the whole proof: unlike PostgreSQL, which answers the PREPARE of a failed transaction
  // with success, these servers answer OK only for a branch that is in the list now. (Tried: a
  // failed statement undone, a victim of a deadlock, another gid, no branch at all.) Asking XA
  // RECOVER would add a privilege and a round trip, and no knowledge.
  const std::string gtid = connection_->tracked().gtid;
  memory_->succession.Prepared(gtid, gid_);
  if (AttachedWhenPrepared()) {
    state_ = State::kPrepared;
  } else {
    BranchOver();
  }
  return PrepareAnswer{.vote = Vote::kYes, .evidence = EvidenceOf(gtid)};
}

bool MysqlWorkSession::Rollback() {
  if (connection_->lost()) return false;
  if (state_ != State::kActive) return true;
  // XA END fails where it stands ended or prepared already, or where the server has rolled the
  // branch back (MariaDB 1399, MySQL 1614 but ended all the same); XA ROLLBACK then tells.
  (void)connection_->Run("XA END " + LiteralOf());
  if (connection_->Run("XA ROLLBACK " + LiteralOf())) {
    // What state the session is in can't be told; closing it rolls back.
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
  auto opened = Connection::Open(options_, Purpose::kFinish);
  if (auto* connection = std::get_if<std::unique_ptr<Connection>>(&opened)) {
    (void)(*connection)->Run("KILL QUERY " + std::to_string(facts().connection_id));
  }
}

FinishAnswer MysqlWorkSession::FinishPrepared(Decision decision, const Evidence& evidence,
                                              JournalWord journal) {
  if (connection_->lost()) {
    return FinishAnswer{.finish = Finish::kTransient,
                        .detail = "the session was lost before; use a finish session",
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
