#include "participant-agent/server/database/work_session.h"

#include <algorithm>
#include <utility>

#include "base/failpoint.h"
#include "participant-agent/server/state/convert.h"
#include "participant-agent/server/state/results.h"

namespace assent::agent {
namespace {

constexpr size_t kTasksMax = 16;  // The driver gives one at a time; the rest is for closing.

// A new session is outdated at once if the database changes right after its login.
constexpr int kNewSessionsMax = 3;

// Whether an error ends the branch even though the caller asked to continue. These errors roll back
// the whole transaction in at least one database, so they do in all.
bool EndsTransaction(const adapters::WorkError& error) {
  return error.session_lost || error.cause == adapters::Cause::kDeadlock ||
         error.cause == adapters::Cause::kSerialization ||
         error.cause == adapters::Cause::kTransactionFailed ||
         error.cause == adapters::Cause::kConnectionLost;
}

adapters::WorkError NoMemory() {
  return {.cause = adapters::Cause::kUnavailable,
          .code = std::string(CodeName(Code::kResourceExhausted)),
          .detail = std::string(kNoResultMemory)};
}

std::optional<adapters::WorkError> MissedExpectation(const Work& work, size_t index,
                                                     const adapters::ResultSet* result) {
  if (result == nullptr || index >= work.expected_rows.size()) return std::nullopt;
  const uint64_t rows = result->columns.empty() ? result->rows_affected : result->rows.size();
  const uint64_t wanted = work.expected_rows[index].value_or(rows);
  if (rows == wanted) return std::nullopt;
  return adapters::WorkError{
      .cause = adapters::Cause::kStatementFailed,
      .detail = "expected " + std::to_string(wanted) + " row(s), got " + std::to_string(rows)};
}

// Records the outcome of a failed statement.
void Failed(const adapters::WorkError& error, bool dooms, WorkDone* done) {
  done->worked.error = StatementError{
      .cause = error.cause, .code = error.code, .message = error.detail, .dooms = dooms};
  if (dooms) done->failure = FromAdapter(error);
  done->session_lost = error.session_lost;
}

}  // namespace

SessionThread::SessionThread(adapters::ResourceManager& manager, EventInbox& driver,
                             ResultMemory& memory)
    : manager_(manager), driver_(driver), memory_(memory), tasks_(kTasksMax), thread_([this] {
        Run();
      }) {}

SessionThread::~SessionThread() {
  Stop();
  thread_.join();
}

void SessionThread::Stop() {
  tasks_.Close();
  MutexLock lock(mutex_);
  stopping_ = true;
  if (running_.has_value()) CancelWork();
}

bool SessionThread::Interrupt(const Gid& gid) {
  // The lock keeps the task from ending, and with it the next branch from beginning, until the
  // cancel has been delivered: it must never hit another branch.
  MutexLock lock(mutex_);
  if (running_ != gid) return false;
  CancelWork();
  return true;
}

LentSession SessionThread::Lent() {
  MutexLock lock(lent_mutex_);
  return lent_;
}

void SessionThread::NoteLent(LentSession lent) {
  MutexLock lock(lent_mutex_);
  lent_ = std::move(lent);
}

void SessionThread::CancelWork() {
  if (session_ != nullptr) session_->Cancel();
  if (stream_ != nullptr) stream_->Abandon();  // It may wait for its reader.
}

void SessionThread::SetRunning(const std::optional<Gid>& gid, std::shared_ptr<RowStream> stream) {
  MutexLock lock(mutex_);
  running_ = gid;
  stream_ = std::move(stream);
}

void SessionThread::CloseSession() {
  NoteLent({});
  std::unique_ptr<adapters::WorkSession> closing;
  {
    MutexLock lock(mutex_);
    closing = std::move(session_);
  }
}

void SessionThread::Run() {
  while (true) {
    std::vector<SessionTask> tasks = tasks_.Drain();
    if (tasks.empty()) break;
    for (const SessionTask& task : tasks) {
      {
        MutexLock lock(mutex_);
        if (stopping_) break;
      }
      std::visit([this](const auto& t) { Perform(t); }, task);
    }
  }
  CloseSession();
}

std::optional<adapters::WorkError> SessionThread::Connect() {
  auto opened = manager_.OpenWorkSession();
  if (auto* error = std::get_if<adapters::WorkError>(&opened)) return *error;
  MutexLock lock(mutex_);
  session_ = std::get<std::unique_ptr<adapters::WorkSession>>(std::move(opened));
  return std::nullopt;
}

std::optional<adapters::WorkError> SessionThread::Begin(const StartTask& task) {
  // An idle connection may have been closed unnoticed. No work has run yet, so it is safe to retry
  // once on a new one.
  for (int opened = 0;;) {
    if (session_ == nullptr) {
      ++opened;
      if (auto error = Connect()) return error;
    }
    // Whether a read-only branch is on the primary at all is known once it has begun.
    const bool read_only = task.options.read_only;
    NoteLent({.session = this, .id = read_only ? "" : session_->SessionId(), .gid = task.gid});
    // An announced PREPARE would run before the row counts are checked.
    if (task.work.expected_rows.empty())
      session_->Announce(task.work.statements, task.work.prepare);
    auto error = session_->Start(task.gid, task.options);
    if (!error.has_value()) {
      if (read_only) NoteLent({.session = this, .id = session_->SessionId(), .gid = task.gid});
      return std::nullopt;
    }
    if (error->session_lost) CloseSession();
    if (!error->session_lost || error->unclear || opened >= (error->outdated ? kNewSessionsMax : 1))
      return error;
  }
}

bool SessionThread::RunStatements(const Work& work, WorkDone* done) {
  const std::vector<adapters::Statement>& statements = work.statements;
  if (statements.empty()) return true;
  auto results = std::make_shared<Results>();
  size_t& bytes = done->worked.results_bytes;
  size_t taken = 0;  // Reserved result memory.
  bool all_succeeded = true;
  for (const adapters::Statement& statement : statements) {
    auto answer = session_->Execute(statement.sql, statement.parameters, statement.keep_on_error);
    if (auto missed = MissedExpectation(work, results->statements.size(),
                                        std::get_if<adapters::ResultSet>(&answer))) {
      answer = *std::move(missed);
    }
    bool changed = false;  // An error implies the change was undone, which takes a full rollback.
    if (auto* rows = std::get_if<adapters::ResultSet>(&answer)) {
      changed = rows->rows_affected > 0;
      v1::StatementResult& result = results->statements.emplace_back();
      ToProto(std::move(*rows), &result);
      const size_t more = result.ByteSizeLong();
      bytes += more;
      const bool fits = bytes <= kReplyBytesMax;
      if (fits && bytes <= taken) continue;
      // Also reserve memory for the remaining statements: calls that each held a part of the memory
      // could prevent each other from completing.
      const size_t others = statements.size() - results->statements.size();
      const size_t wanted =
          std::min(kReplyBytesMax, bytes + more * others) - std::min(taken, bytes);
      if (fits && memory_.Take(wanted, &done->share)) {
        taken += wanted;
        continue;
      }
      results->statements.pop_back();
      bytes -= more;
      answer =
          fits ? NoMemory()
               : adapters::WorkError{.cause = adapters::Cause::kStatementFailed,
                                     .code = std::string(CodeName(Code::kOutOfRange)),
                                     .detail = "the results of this call exceed " +
                                               std::to_string(kReplyBytesMax) +
                                               " bytes in total: send the statements one by one"};
    }
    const auto& error = std::get<adapters::WorkError>(answer);
    Failed(error, !statement.keep_on_error || changed || EndsTransaction(error), done);
    all_succeeded = false;
    break;
  }
  done->worked.results = std::move(results);
  ASSENT_FAILPOINT("agent.execute.after");
  return all_succeeded;
}

void SessionThread::RunStreamed(const StreamTask& task, WorkDone* done) {
  RowStream& stream = *task.stream;
  stream.TakeFrom(memory_);
  auto answer = session_->ExecuteStreamed(task.statement, stream);
  std::optional<adapters::WorkError> error;
  if (answer.ok()) {
    done->rows_affected = answer->rows_affected;
    error = std::move(answer->error);
    stream.MoreResults(std::move(answer->more_results));
  } else {
    error = adapters::WorkError{.cause = adapters::Cause::kStatementFailed,
                                .code = std::string(CodeName(answer.status().code())),
                                .detail = answer.status().message()};
  }
  if (error.has_value()) {
    Failed(*error, !task.statement.keep_on_error || EndsTransaction(*error), done);
  }
  // Regardless of the statement's outcome, the client will never receive its rows.
  if (auto stopped = stream.WhyStopped()) {
    Failed({.cause = stopped->cause,
            .code = stopped->code,
            .detail = stopped->message,
            .session_lost = done->session_lost},
           true, done);
  }
  ASSENT_FAILPOINT("agent.execute.after");
}

PrepareAnswered SessionThread::Prepare() {
  ASSENT_FAILPOINT("agent.prepare.before");
  adapters::PrepareAnswer answer = session_->Prepare();
  ASSENT_FAILPOINT("agent.prepare.after");
  PrepareAnswered prepared{.vote = answer.vote,
                           .evidence = std::move(answer.evidence),
                           .refusal = FromAdapter(answer.error),
                           .session_lost = answer.error.session_lost,
                           .attached = session_->AttachedWhenPrepared(),
                           .stamp = std::move(answer.stamp)};
  if (prepared.session_lost) CloseSession();
  return prepared;
}

void SessionThread::Perform(const StartTask& task) {
  WorkDone done{.gid = task.gid, .starting = true};
  bool succeeded = true;
  SetRunning(task.gid);
  if (auto error = Begin(task)) {
    done.start_refusal = FromAdapter(*error);
    done.failure = done.start_refusal;
    done.session_lost = session_ == nullptr;
    succeeded = false;
  } else {
    succeeded = RunStatements(task.work, &done);
  }
  SetRunning(std::nullopt);  // A prepare is not interrupted.
  if (done.session_lost) CloseSession();
  if (task.work.prepare && succeeded) done.prepared = Prepare();
  driver_.Post(std::move(done));
}

void SessionThread::Perform(const RunTask& task) {
  WorkDone done{.gid = task.gid};
  SetRunning(task.gid);
  const bool succeeded = RunStatements(task.work, &done);
  SetRunning(std::nullopt);
  if (done.session_lost) CloseSession();
  if (task.work.prepare && succeeded) done.prepared = Prepare();
  driver_.Post(std::move(done));
}

void SessionThread::Perform(const StreamTask& task) {
  WorkDone done{.gid = task.gid};
  SetRunning(task.gid, task.stream);
  RunStreamed(task, &done);
  SetRunning(std::nullopt);
  if (done.session_lost) CloseSession();
  driver_.Post(std::move(done));
}

void SessionThread::Perform(const PrepareTask& task) {
  driver_.Post(PrepareDone{.gid = task.gid, .answer = Prepare()});
}

void SessionThread::Perform(const RollBackTask& task) {
  const bool kept = session_ != nullptr && session_->Rollback();
  if (!kept) CloseSession();
  driver_.Post(RollbackDone{.gid = task.gid, .session_lost = !kept});
}

void SessionThread::Perform(const FinishTask& task) {
  const bool commit = task.action.decision == Decision::kCommit;
  if (commit) ASSENT_FAILPOINT("agent.commit.before");
  adapters::FinishAnswer answer =
      session_->FinishPrepared(task.action.decision, task.action.evidence, task.action.word);
  if (commit) ASSENT_FAILPOINT("agent.commit.after");
  // Unless it is done, the connection is closed: that is what lets another session finish it.
  const bool lost = answer.session_lost || answer.finish != adapters::Finish::kDone;
  if (lost) CloseSession();
  driver_.Post(FinishDone{.gid = task.gid,
                          .answer = FinishAnswered{.finish = answer.finish,
                                                   .detail = std::move(answer.detail),
                                                   .on_session = true,
                                                   .session_lost = lost,
                                                   .no_effect = answer.no_effect}});
}

SessionPool::SessionPool(adapters::ResourceManager& manager, EventInbox& driver,
                         ResultMemory& memory, size_t sessions_max)
    : manager_(manager), driver_(driver), memory_(memory), interrupts_(sessions_max) {
  interrupter_ = std::thread([this] { RunInterrupts(); });
}

void SessionPool::RunInterrupts() {
  std::vector<InterruptTask> owed;
  while (true) {
    std::vector<InterruptTask> tasks =
        owed.empty() ? interrupts_.Drain()
                     : interrupts_.DrainUntil(std::chrono::steady_clock::now() + kInterruptAgain);
    if (tasks.empty() && interrupts_.closed()) return;
    owed.insert(owed.end(), tasks.begin(), tasks.end());
    std::erase_if(owed,
                  [](const InterruptTask& task) { return !task.session->Interrupt(task.gid); });
  }
}

SessionPool::~SessionPool() {
  interrupts_.Close();
  interrupter_.join();
  Stop();  // All at once, so that their ends are awaited together.
}

void SessionPool::Stop() {
  for (auto& session : all_) session->Stop();
}

SessionThread* SessionPool::Acquire() {
  if (!idle_.empty()) {
    SessionThread* session = idle_.back();
    idle_.pop_back();
    return session;
  }
  return all_.emplace_back(std::make_unique<SessionThread>(manager_, driver_, memory_)).get();
}

std::vector<LentSession> SessionPool::Lent() {
  std::vector<LentSession> lent;
  for (const auto& session : all_) lent.push_back(session->Lent());
  return lent;
}

void SessionPool::Interrupt(SessionThread* session, const Gid& gid) {
  interrupts_.Post({.session = session, .gid = gid});
}

}  // namespace assent::agent
