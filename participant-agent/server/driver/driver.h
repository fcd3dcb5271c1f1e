// The agent's event loop. Other threads post events to its inbox, and it dispatches each one to the
// class in this folder that owns the affected state. Those classes run only inside the loop and
// need no locks. They use neither gRPC nor the system clock, so the simulator runs them unchanged.
#pragma once

#include "participant-agent/server/driver/operator_requests.h"
#include "participant-agent/server/driver/outbox_messages.h"
#include "participant-agent/server/driver/owner_checks.h"
#include "participant-agent/server/driver/policy_sync.h"
#include "participant-agent/server/driver/recovery.h"
#include "participant-agent/server/driver/resource_changes.h"
#include "participant-agent/server/driver/session_monitor.h"
#include "participant-agent/server/driver/snapshot_opens.h"
#include "participant-agent/server/driver/statement_calls.h"
#include "participant-agent/server/driver/vote_calls.h"

namespace assent::agent {

class Driver final : private VoterTable::Branches, private BranchTable::Listener {
 public:
  using BatchRunner =
      std::function<void(const link::BatchPart&, const std::function<void(link::BatchPartDone)>&)>;

  // All references, including those passed to the next methods, must outlive the driver.
  Driver(const Options& options, Journal& journal, const Clock& clock, DatabaseFactory factory,
         EventInbox& inbox);

  // Call these before Run or Begin. Three-phase commit needs `peers`; `check` must not block.
  void AskVotersWith(VoterPeers& peers) { seats_.AskWith(peers); }
  void CheckSelfWith(HealthReporter::SelfCheck check) { health_.CheckSelfWith(std::move(check)); }
  void GuardWith(access::Guard& guard) { policy_.Attach(guard); }
  void RunBatchesWith(BatchRunner runner) { run_batch_ = std::move(runner); }
  void CloseDatabasesWith(ResourceChanges::Closer closer) { changes_.CloseWith(std::move(closer)); }
  void DialWith(Dialler& dialler) { coordinators_.DialWith(dialler); }

  // Runs until the inbox is closed. Then interrupts statements, closes all sessions, which rolls
  // back unprepared branches, and fails the pending calls.
  void Run();
  // Replaces Run in tests that control time: call Begin once, then HandlePending after each post
  // and no later than the time that it returns.
  void Begin();
  MonotonicTime HandlePending() { return Round(inbox_.TakeAll()); }

  // Thread-safe.
  const AgentMetrics& metrics() const { return metrics_; }

 private:
  MonotonicTime Round(std::vector<Event> events);
  void Fire(const Timer& timer);
  void Shutdown();
  void SendHello() {
    coordinators_.SendHello(resources_.Names(), resources_.Leaving(), resources_.Served(),
                            resources_.CheckHistories());
  }
  void SetLeadership(const Peer& peer, const link::LeadershipNews& leadership);

  void On(OpenAsked& event) { owners_.Pass(event.gtrid, event, snapshots_); }
  void On(EnlistAsked& event) { owners_.Pass(event.gtrid, event, openings_); }
  void On(RoleChecked& event) { openings_.On(event); }
  void On(ExecuteAsked& event) { statements_.On(event); }
  void On(StreamAsked& event) { statements_.On(event); }
  void On(WorkDone& event) { statements_.On(event); }
  void On(VoteCalled& event) { owners_.Pass(event.gid.gtrid, event, votes_); }
  void On(LooksDone& event) { votes_.On(event); }
  void On(FinishDone& event) { orders_.On(event); }
  void On(LocksRead& event) { locks_.On(event); }
  void On(SessionsRead& event) { sessions_.On(event); }
  void On(BranchesMissing& event) { health_.On(event); }
  void On(InspectionDone& event) { operators_.On(event); }
  void On(ExaminationDone& event) { operators_.On(event); }
  void On(QueryNews& event) { operators_.On(event); }
  void On(SealsAsked& event) { outboxes_.On(event); }
  void On(OutboxCommandDone& event) { outboxes_.On(event); }
  void On(OutboxChecked& event) { health_.SetOutboxProblem(event.resource, event.problem); }
  void On(ResourcesConfigured& event) { changes_.On(event); }
  void On(ResourceClosed& event) { changes_.On(event); }
  void On(LinkDown& event) { coordinators_.On(event); }
  void On(JournalForced& event) { journal_.Forced(event.news); }
  void On(VotersAsked& event) { seats_.AskAll(event.asks, event.reply); }
  void On(PrepareDone& event) { branches_.Deliver(event.gid, event.answer); }
  void On(RollbackDone& event);
  void On(VotersReplied& event);
  void On(LinkWelcomed& event);
  void On(LinkMessage& event);
  void On(ResourceProbed& event);
  void On(ResourceUnreachable& event);
  void On(ResourceListed& event);
  void On(HistoryChecked& event);
  void On(DestinationsChanged& event);

  // VoterTable::Branches
  bool IsUnasked(const Gid& gid) override;
  void GiveUp(const Gid& gid) override { branches_.Deliver(gid, LaterEpochAnnounced{}); }
  void End(const Gid& gid, quorum::Value outcome) override;
  // BranchTable::Listener
  void OnVote(const Gid& gid, const LiveBranch& live, Verdict verdict) override;
  void OnOver(const Gid& gid, const LiveBranch& live) override;
  void OnErase(const Gid& gid, const LiveBranch& live) override;

  Journal& journal_;
  const Clock& clock_;
  EventInbox& inbox_;
  BatchRunner run_batch_;
  // Each part depends only on parts above it.
  AgentMetrics metrics_;
  DedupLog log_;
  Timers timers_;
  Coordinators coordinators_;
  PolicySync policy_{journal_, log_, coordinators_};
  OwnerChecks owners_{clock_, coordinators_};
  Resources resources_;
  VoterTable seats_;
  BranchTable branches_;
  Openings openings_;
  StatementCalls statements_;
  SnapshotOpens snapshots_{clock_, branches_, openings_, statements_};
  VoteCalls votes_;
  LockMonitor locks_;
  Orders orders_;
  Recovery recovery_;
  HealthReporter health_;
  SessionMonitor sessions_{journal_, clock_, coordinators_, resources_, branches_, health_};
  OperatorRequests operators_;
  OutboxMessages outboxes_{coordinators_, resources_};
  ResourceChanges changes_{journal_,  clock_, log_,    coordinators_, resources_,
                           branches_, locks_, health_, sessions_};
};

}  // namespace assent::agent
