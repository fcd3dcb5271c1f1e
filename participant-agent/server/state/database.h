// The driver's interface to the database of one resource. Non-blocking: results return as events.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "adapters/resource_manager.h"
#include "participant-agent/core/branch.h"
#include "participant-agent/server/state/events.h"
#include "participant-agent/server/state/outbox.h"

namespace assent::agent {

// ---- Tasks of a session; each is answered -------------------------------------------------------

// Each of these three results in WorkDone.
struct StartTask {
  Gid gid;
  adapters::StartOptions options;
  Work work;
};
struct RunTask {
  Gid gid;
  Work work;
};
struct StreamTask {
  Gid gid;
  adapters::Statement statement;
  std::shared_ptr<RowStream> stream;
};
// PrepareDone.
struct PrepareTask {
  Gid gid;
};
// RollbackDone.
struct RollBackTask {
  Gid gid;
};
// FinishDone.
struct FinishTask {
  Gid gid;
  FinishOnSession action;
};
using SessionTask =
    std::variant<StartTask, RunTask, StreamTask, PrepareTask, RollBackTask, FinishTask>;

// One connection, one branch at a time. A prepared branch that stays tied to its connection keeps
// the session until it is finished.
class Session {
 public:
  virtual ~Session() = default;
  virtual void Post(SessionTask task) = 0;
};

// A session with the branch that was last begun on it.
struct LentSession {
  const Session* session = nullptr;
  std::string id;  // The database's session ID; empty if unknown.
  Gid gid;
};

// Driver thread only.
class Database {
 public:
  virtual ~Database() = default;

  // ---- Work. The driver counts the sessions (core/session_shares.h) ----
  virtual Session* Acquire() = 0;
  virtual void Release(Session* session) = 0;
  // Cancels the statements of `gid` until none runs.
  virtual void Interrupt(Session* session, const Gid& gid) = 0;
  virtual size_t sessions_in_use() const = 0;

  // ---- Finishing, on sessions that are never lent to work: FinishDone ----
  // `app` identifies the session that may hold the branch, if the evidence does not.
  virtual void Finish(const Gid& gid, const FinishInPool& action,
                      std::optional<adapters::AppHeldBranch> app) = 0;
  virtual void Reach(const Gid& gid, const ReachDatabase& action) = 0;
  virtual size_t finishes_waiting() const = 0;

  // ---- App-held branches: LooksDone and RoleChecked ----
  virtual void LookUp(std::vector<Look> looks) = 0;
  virtual void CheckRole(const std::string& role) = 0;
  // Whether the agent may lack privileges there, so that its own role needs that check too.
  virtual bool EnforcesPrivileges() const { return false; }

  // ---- Locks ----
  // LocksRead follows.
  virtual void ReadLocks() = 0;
  // Cancels the waiting statement, if it is still waiting and the agent has the privilege.
  virtual void EndWait(const branch::LockWait& wait) = 0;
  virtual std::vector<LentSession> Lent() = 0;

  // ---- Abandoned sessions ----
  // SessionsRead follows, unless this kind of database has no sessions.
  virtual void SampleSessions(const std::vector<adapters::AppHeldBranch>& /*suspects*/) {}
  virtual void EndSessions(const std::vector<branch::OpenSession>& /*sessions*/) {}

  // ---- Operator requests, received through `from`: InspectionDone ----
  virtual void Inspect(CoordinatorLink* from, uint64_t id, adapters::InspectRequest request) = 0;
  // InspectionDone, with the position.
  virtual void TellPosition(CoordinatorLink* from, uint64_t id) = 0;
  // ExaminationDone.
  virtual void Examine(CoordinatorLink* from, const link::ExamineAsked& asked) = 0;

  // QueryNews, several times.
  virtual void Query(CoordinatorLink* from, const link::QueryAsked& asked) = 0;

  // ---- History ----
  virtual bool ChecksHistory() const { return false; }
  // HistoryChecked follows. Only if ChecksHistory.
  virtual void CheckHistory(CoordinatorLink* /*from*/, const history::Query& /*query*/) {}

  // ---- Messages ----
  // Null if this kind of database has none.
  virtual Outbox* outbox() { return nullptr; }
  // Replaces the outbox by one with the current destinations. The new one awaits Outbox::Probed.
  virtual void RenewOutbox() {}
  // ResourceProbed or ResourceUnreachable follows.
  virtual void ProbeSoon() {}

  // ---- Recovery scans: unsolicited ResourceProbed, ResourceUnreachable and ResourceListed ----
  // Lists immediately with ask_all set, unless the database denies access.
  virtual void AskAllNow() = 0;
  // The branch's outcome is no longer needed, so its witness (ResourceOptions::witness) is deleted
  // in the background. Listings report witnesses that remain.
  virtual void Forget(const Gid& gid) = 0;

  // Records a commit. BranchesMissing is posted if the database lacks it after an outage.
  virtual void Committed(const Gid& gid, const adapters::Evidence& evidence) = 0;

  // Signals all threads to stop. Only the destructor waits for them.
  virtual void Stop() = 0;
};

}  // namespace assent::agent
