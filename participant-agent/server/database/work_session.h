// A work session: one thread, one connection, one branch at a time. The driver posts tasks and
// receives their results as events. A prepared branch that is tied to its connection keeps the
// session until it is finished.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <variant>
#include <vector>

#include "adapters/resource_manager.h"
#include "base/mutex.h"
#include "participant-agent/server/state/database.h"
#include "participant-agent/server/state/row_stream.h"

namespace assent::agent {

class SessionThread final : public Session {
 public:
  SessionThread(adapters::ResourceManager& manager, EventInbox& driver, ResultMemory& memory);
  // Cancels the running statement and disconnects, which rolls back unprepared work.
  ~SessionThread() override;

  // Driver thread only.
  void Post(SessionTask task) override { tasks_.Post(std::move(task)); }

  // Cancels the statement of `gid`; false if it has no running task. Must be retried, as a cancel
  // may be lost or arrive between statements. Blocks, so the driver must not call it.
  bool Interrupt(const Gid& gid) EXCLUDES(mutex_);
  LentSession Lent() EXCLUDES(lent_mutex_);
  // Tells the thread to end; ~SessionThread waits for it.
  void Stop() EXCLUDES(mutex_);

 private:
  void Run();
  void Perform(const StartTask& task);
  void Perform(const RunTask& task);
  void Perform(const StreamTask& task);
  void Perform(const PrepareTask& task);
  void Perform(const RollBackTask& task);
  void Perform(const FinishTask& task);

  std::optional<adapters::WorkError> Connect() EXCLUDES(mutex_);
  std::optional<adapters::WorkError> Begin(const StartTask& task);
  // False: not all succeeded.
  bool RunStatements(const Work& work, WorkDone* done);
  void RunStreamed(const StreamTask& task, WorkDone* done);
  PrepareAnswered Prepare() EXCLUDES(mutex_);
  void CloseSession() EXCLUDES(mutex_, lent_mutex_);
  void NoteLent(LentSession lent) EXCLUDES(lent_mutex_);
  void SetRunning(const std::optional<Gid>& gid, std::shared_ptr<RowStream> stream = nullptr)
      EXCLUDES(mutex_);
  void CancelWork() REQUIRES(mutex_);

  adapters::ResourceManager& manager_;
  EventInbox& driver_;
  ResultMemory& memory_;
  Inbox<SessionTask> tasks_;
  Mutex mutex_;
  // Written only by this thread, under the mutex. Other threads use it only to cancel.
  std::unique_ptr<adapters::WorkSession> session_;
  std::optional<Gid> running_ GUARDED_BY(mutex_);
  std::shared_ptr<RowStream> stream_ GUARDED_BY(mutex_);  // Filled by the running statement.
  bool stopping_ GUARDED_BY(mutex_) = false;
  Mutex lent_mutex_;  // Separate, so that the driver never waits for a cancel.
  LentSession lent_ GUARDED_BY(lent_mutex_);
  std::thread thread_;
};

// The sessions of one resource. Driver thread only, which counts them (core/session_shares.h).
class SessionPool {
 public:
  SessionPool(adapters::ResourceManager& manager, EventInbox& driver, ResultMemory& memory,
              size_t sessions_max);
  ~SessionPool();

  static constexpr auto kInterruptAgain = std::chrono::milliseconds(500);

  SessionThread* Acquire();
  void Release(SessionThread* session) { idle_.push_back(session); }
  // Cancels the statements of `gid` until none runs, from a thread of its own.
  void Interrupt(SessionThread* session, const Gid& gid);
  size_t in_use() const { return all_.size() - idle_.size(); }
  std::vector<LentSession> Lent();
  // Tells every session to end, without waiting.
  void Stop();

 private:
  struct InterruptTask {
    SessionThread* session = nullptr;
    Gid gid;
  };

  void RunInterrupts();

  adapters::ResourceManager& manager_;
  EventInbox& driver_;
  ResultMemory& memory_;
  std::vector<std::unique_ptr<SessionThread>> all_;
  std::vector<SessionThread*> idle_;  // LIFO: the last used connection is the warmest.
  Inbox<InterruptTask> interrupts_;
  std::thread interrupter_;
};

}  // namespace assent::agent
