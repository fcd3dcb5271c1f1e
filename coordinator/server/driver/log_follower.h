// Applies log entries, snapshots and leadership changes to the replica, and notifies the features.
#pragma once

#include <functional>

#include "base/status.h"
#include "coordinator/server/access/policy_keeper.h"
#include "coordinator/server/audit/audit_recorder.h"
#include "coordinator/server/backup/backups.h"
#include "coordinator/server/batches/batches.h"
#include "coordinator/server/cluster/group_count.h"
#include "coordinator/server/cluster/group_share.h"
#include "coordinator/server/cluster/handover.h"
#include "coordinator/server/driver/events.h"
#include "coordinator/server/history/history_commands.h"
#include "coordinator/server/joins/joins.h"
#include "coordinator/server/locks/locks.h"
#include "coordinator/server/resources/catalog_keeper.h"
#include "coordinator/server/resources/resource_maintenance.h"
#include "coordinator/server/state/node.h"
#include "coordinator/server/transactions/absent_branches.h"
#include "coordinator/server/transactions/attending_clients.h"
#include "coordinator/server/transactions/finishing_transactions.h"
#include "coordinator/server/transactions/live_transactions.h"
#include "coordinator/server/transactions/recorded_transactions.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class LogFollower {
 public:
  // The features to notify.
  struct Parts {
    LiveTransactions& live;
    FinishingTransactions& finishing;
    RecordedTransactions& recorded;
    Handover& handover;
    Backups& backups;
    AuditRecorder& acts;
    AttendingClients& clients;
    Joins& joins;
    Locks& locks;
    GroupCount& groups;
    GroupShare& share;
    AbsentBranches& absent;
    CatalogKeeper& catalog;
    ResourceMaintenance& operators;
    PolicyKeeper& policy;
    Batches& batches;
    HistoryKeeper& histories;
    HistoryCommands& history_commands;
  };

  LogFollower(Node& node, Replica& replica, Parts parts)
      : node_(node), replica_(replica), parts_(parts) {}

  // Called when the node begins (true) or ceases to serve.
  void OnServing(std::function<void(bool)> tell) { tell_serving_ = std::move(tell); }

  // Errors are fatal to the node.
  Status Take(const LogSnapshot& event);
  Status Take(const LogApplied& event);
  Status Take(const LogLeadership& event);
  Status Take(const LogGroup& event);
  Status Take(const SnapshotWanted& event);

 private:
  Status Apply(const txlog::Applied& entry);
  Status AfterApply(const GroupStart& record, ApplyAnswer answer);
  Status AfterApply(const Decision& record, ApplyAnswer answer);
  Status AfterApply(const End& record, ApplyAnswer answer);
  Status AfterApply(const Heuristic& record, ApplyAnswer answer);
  Status AfterApply(const ForgetHeuristic& record, ApplyAnswer answer);
  Status AfterApply(const Tick& record, ApplyAnswer answer);
  Status AfterApply(const QuorumBegin& record, ApplyAnswer answer);
  Status AfterApply(const QuorumAsked& record, ApplyAnswer answer);
  Status AfterApply(const AbortDecision& record, ApplyAnswer answer);
  Status AfterApply(const acts::Act& record, ApplyAnswer answer);
  Status AfterApply(const LockChanges& record, ApplyAnswer answer);
  Status AfterApply(const MoreGroups& record, ApplyAnswer answer);
  Status AfterApply(const OpenGroups& record, ApplyAnswer answer);
  Status AfterApply(const KeysMoved& record, ApplyAnswer answer);
  Status AfterApply(const CatalogChange& record, ApplyAnswer answer);
  Status AfterApply(const HistoryChange& record, ApplyAnswer answer);
  Status AfterApply(const RecordSetRaised& record, ApplyAnswer answer);
  static Status AfterApply(const AgentDrained&, ApplyAnswer) { return Ok(); }
  static Status AfterApply(const BackupTaken&, ApplyAnswer) { return Ok(); }
  Status AfterApply(const GroupNote& record, ApplyAnswer answer);

  static Status AfterApply(const OnePhaseFrom&, ApplyAnswer) { return Ok(); }
  Status AfterApply(const OnePhaseEnds& record, ApplyAnswer answer);
  Status AfterApply(const access::PolicyRecord& record, ApplyAnswer answer);
  void TellFollowersNow();

  Status BecomeReady();
  void LoseLeadership();
  void DrawIncarnation();
  void OnTick();
  void AnnounceLeadership();

  Node& node_;
  Replica& replica_;
  Parts parts_;
  std::function<void(bool)> tell_serving_ = [](bool) {};
  bool drawing_ = false;  // This leader is assigning the group its incarnation.
  bool tick_set_ = false;
};

}  // namespace assent::coordinator
