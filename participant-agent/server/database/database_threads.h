// The database of one resource and its threads: one per work session, and others for finishing,
// lookups, lock waits, inspections, queries and recovery scans.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "participant-agent/server/config/options.h"
#include "participant-agent/server/database/address_watcher.h"
#include "participant-agent/server/database/branch_lookup_worker.h"
#include "participant-agent/server/database/disposer.h"
#include "participant-agent/server/database/finish_pool.h"
#include "participant-agent/server/database/guard_keeper.h"
#include "participant-agent/server/database/history_checker.h"
#include "participant-agent/server/database/inspector.h"
#include "participant-agent/server/database/lock_reader.h"
#include "participant-agent/server/database/loss_review.h"
#include "participant-agent/server/database/query_pool.h"
#include "participant-agent/server/database/resource_watcher.h"
#include "participant-agent/server/database/session_reaper.h"
#include "participant-agent/server/database/work_session.h"
#include "participant-agent/server/state/database.h"

namespace assent::agent {

class DatabaseThreads final : public Database {
 public:
  // Receives the adapter, and a function that does what ProbeSoon does.
  using OutboxFactory =
      std::function<std::unique_ptr<Outbox>(adapters::ResourceManager&, std::function<void()>)>;

  // `driver` and `memory` must outlive it.
  DatabaseThreads(const Options& options, const std::string& resource,
                  std::unique_ptr<adapters::ResourceManager> manager, EventInbox& driver,
                  ResultMemory& memory, OutboxFactory start_outbox);

  Session* Acquire() override {
    finishers_.MakeWay();
    return sessions_.Acquire();
  }
  void Release(Session* session) override {
    sessions_.Release(static_cast<SessionThread*>(session));
  }
  void Interrupt(Session* session, const Gid& gid) override {
    sessions_.Interrupt(static_cast<SessionThread*>(session), gid);
  }
  size_t sessions_in_use() const override { return sessions_.in_use(); }

  void Finish(const Gid& gid, const FinishInPool& action,
              std::optional<adapters::AppHeldBranch> app) override {
    finishers_.Post(gid, action, std::move(app));
  }
  void Reach(const Gid& gid, const ReachDatabase& action) override { finishers_.Post(gid, action); }
  size_t finishes_waiting() const override { return finishers_.waiting(); }

  void LookUp(std::vector<Look> looks) override {
    finishers_.MakeWay();
    lookup_worker_.Post(std::move(looks));
  }
  void CheckRole(const std::string& role) override { lookup_worker_.CheckRole(role); }
  bool EnforcesPrivileges() const override { return true; }
  void ReadLocks() override { locks_.Look(); }
  void EndWait(const branch::LockWait& wait) override { locks_.EndWait(wait); }
  std::vector<LentSession> Lent() override { return sessions_.Lent(); }

  void SampleSessions(const std::vector<adapters::AppHeldBranch>& suspects) override {
    reaper_.Sample(suspects);
  }
  void EndSessions(const std::vector<branch::OpenSession>& sessions) override {
    reaper_.End(sessions);
  }
  void Inspect(CoordinatorLink* from, uint64_t id, adapters::InspectRequest request) override {
    inspector_.Post({.from = from, .id = id, .request = std::move(request)});
  }
  void TellPosition(CoordinatorLink* from, uint64_t id) override {
    inspector_.Post({.from = from, .id = id, .position = true});
  }
  void Examine(CoordinatorLink* from, const link::ExamineAsked& asked) override {
    if (asked.guard) return guard_.Post({from, asked.request});
    inspector_.Post({.from = from,
                     .id = asked.request,
                     .make_tables = asked.make_tables,
                     .resource = asked.resource});
  }
  void Query(CoordinatorLink* from, const link::QueryAsked& asked) override {
    desk_.Post({.from = from,
                .id = asked.request,
                .sql = asked.sql,
                .limit = std::chrono::duration_cast<std::chrono::milliseconds>(asked.limit),
                .of_primary = asked.of_primary});
  }
  bool ChecksHistory() const override { return true; }
  void CheckHistory(CoordinatorLink* from, const history::Query& query) override {
    history_.Post(from, query);
  }

  Outbox* outbox() override { return outbox_.get(); }
  void RenewOutbox() override;
  void ProbeSoon() override { watcher_.ProbeSoon(); }

  void AskAllNow() override { watcher_.AskAllNow(); }
  void Forget(const Gid& gid) override { watcher_.Forget(gid); }
  void Committed(const Gid& gid, const adapters::Evidence& evidence) override {
    losses_.Committed(gid, evidence);
  }
  void Stop() override;

 private:
  const std::unique_ptr<adapters::ResourceManager> manager_;
  SessionPool sessions_;
  FinishPool finishers_;
  BranchLookupWorker lookup_worker_;
  LockReader locks_;
  SessionReaper reaper_;
  Inspector inspector_;
  QueryPool desk_;
  GuardKeeper guard_;
  HistoryChecker history_;
  LossReview losses_;
  AddressWatcher address_;
  ResourceWatcher watcher_;
  const OutboxFactory start_outbox_;
  std::unique_ptr<Outbox> outbox_;
  Disposer replaced_outboxes_;
};

}  // namespace assent::agent
