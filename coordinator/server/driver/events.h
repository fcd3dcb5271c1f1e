// Everything that other threads post to the driver. These are plain values without gRPC or
// protobuf, so that the simulator and ThreadSanitizer can run the driver.
#pragma once

#include <string>
#include <variant>
#include <vector>

#include "coordinator/server/access/messages.h"
#include "coordinator/server/audit/messages.h"
#include "coordinator/server/backup/messages.h"
#include "coordinator/server/batches/messages.h"
#include "coordinator/server/cluster/messages.h"
#include "coordinator/server/history/messages.h"
#include "coordinator/server/joins/messages.h"
#include "coordinator/server/locks/messages.h"
#include "coordinator/server/outbox/messages.h"
#include "coordinator/server/queries/messages.h"
#include "coordinator/server/recovery/messages.h"
#include "coordinator/server/resources/messages.h"
#include "coordinator/server/state/link_events.h"
#include "coordinator/server/state/other_groups.h"
#include "coordinator/server/state/timers.h"
#include "coordinator/server/status/messages.h"
#include "coordinator/server/transactions/messages.h"
#include "txlog/decision_log.h"

namespace assent::coordinator {

struct LogSnapshot {
  txlog::Index index = 0;
  Term term = 0;
  std::string state;
};
struct LogApplied {
  std::vector<txlog::Applied> entries;
};
struct LogLeadership {
  Term term = 0;
  bool leader = false;
};
struct SnapshotWanted {};
struct LogGroup {
  txlog::Group group;
};

// See Node::Post.
struct PostedTask {
  Task run;
};

using DriverEvent = std::variant<
    // transactions, joins, batches
    BeginCall, CommitCall, ReportCall, RollbackCall, GetCall, ListCall, PastCall, ClientConnected,
    ClientDisconnected, StartJoinCall, FinishJoinCall, AwaitJoinCall, AddBranchCall, BatchCall,
    // locks
    AcquireLockCall, ReleaseLockCall, RenewLeaseCall, CheckLockCall, WatchLockCall, ListLocksCall,
    LockCallerGone,
    // outbox
    ListOutboxCall, ManageOutboxCall,
    // recovery
    ForgetCall, EndCall, InDoubtCall, OrphansCall, ResolveCall,
    // resources
    ResourcesCall, CatalogCall, PauseCall, DrainCall, ExamineCall, InitResourceCall,
    AcceptResourceCall, ClearResourceCall, TornCall,
    // cluster
    MembersCall, MembersRead, ChangeCall, TransferCall, SetGroupsCall, LayoutTold, NoteHeard,
    // access
    PolicyCall, ApplyPolicyCall,
    // audit, backup, queries, status
    ActsCall, BackupCall, BackupTaken, BackupPointCall, AskCall, StatusCall,
    // Agents and the log.
    LinkOpened, LinkInput, LinkClosed, LogSnapshot, LogApplied, LogLeadership, SnapshotWanted,
    LogGroup, PostedTask>;

}  // namespace assent::coordinator
