// Reads the log position of every database under one commit barrier. After a restore to these
// positions, each transaction is in all databases or in none (docs/operations/cluster.md).
#pragma once

#include <memory>

#include "coordinator/server/audit/audit_recorder.h"
#include "coordinator/server/recovery/inspections.h"
#include "coordinator/server/state/node.h"
#include "coordinator/server/transactions/commit_barrier.h"

#include "coordinator/server/backup/messages.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class BackupPoints {
 public:
  BackupPoints(Node& node, CommitBarrier& barrier, Inspections& inspections, AuditRecorder& acts)
      : node_(node), barrier_(barrier), inspections_(inspections), audit_(acts) {}

  void Make(BackupPointCall& call);

 private:
  struct Point {
    BackupPointCall call;
    uint64_t act = 0;  // Audit entry number.
    BackupPointAnswer answer{};
  };

  void Begin(BackupPointCall& call, uint64_t act);
  void Told(Inspections::Findings findings, BackupPointAnswer* answer) const;
  void End(Point& point, CommitBarrier::Over over);

  Node& node_;
  CommitBarrier& barrier_;
  Inspections& inspections_;
  AuditRecorder& audit_;
};

}  // namespace assent::coordinator
