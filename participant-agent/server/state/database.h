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

namespace assent::agent {

// ---- Tasks of a session; each is answered -------------------------------------------------------

// WorkDone, each of the three.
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
  std::string id;  // As the database counts its sessions; empty: not known.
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
  // `app`: whose session may hold the branch, where no evidence names it.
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
  // Cancels the statement that waits so, if it still does and the agent's user may.
  virtual void EndWait(const branch::LockWait& wait) = 0;
  virtual std::vector<LentSession> Lent() = 0;

  // ---- For operators: InspectionDone. `from` wants to know. ----
  virtual void Inspect(CoordinatorLink* from, uint64_t id, adapters::InspectRequest request) = 0;
  // InspectionDone, with the position.
  virtual void TellPosition(CoordinatorLink* from, uint64_t id) = 0;
  // ExaminationDone.
  virtual void Examine(CoordinatorLink* from, const link::ExamineAsked& asked) = 0;

  // QueryNews, several times.
  virtual void Query(CoordinatorLink* from, const link::QueryAsked& asked) = 0;

  // ---- What is prepared: ResourceProbed, ResourceUnreachable and ResourceListed, unasked ----
  // Lists at once, unless the database refuses us; the listing carries ask_all.
  virtual void AskAllNow() = 0;
  // Nobody will ask any more how it ended: its witness (ResourceOptions::witness) may go. It is
  // deleted when nothing waits for that; a listing tells of those that stay.
  virtual void Forget(const Gid& gid) = 0;

  // It has committed this one. BranchesMissing follows if it lacks that later, after it was away.
  virtual void Committed(const Gid& gid, const adapters::Evidence& evidence) = 0;

  // Tells all of it to end, without waiting; the destructor waits.
  virtual void Stop() = 0;
};

}  // namespace assent::agent
