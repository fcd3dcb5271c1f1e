// Takes backups of the group's state on the leader.
//
// A transaction that has finished in the databases should also be ended in the backup. Otherwise a
// restored group would commit it again, and agents would report a hazard for each finished branch
// that left no evidence.
//
// A deposed leader may unknowingly lack the newest decisions, so the log confirms leadership first.
// By then it has delivered every entry committed before the call.
#pragma once

#include <vector>

#include "coordinator/server/audit/audit_recorder.h"
#include "coordinator/server/backup/messages.h"
#include "coordinator/server/state/node.h"
#include "coordinator/server/transactions/finishing_transactions.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class Backups {
 public:
  Backups(Node& node, FinishingTransactions& finishing, AuditRecorder& audit)
      : node_(node), finishing_(finishing), audit_(audit) {
    finishing_.ends().OnRefused([this] { EndsRefused(); });
  }

  void Ask(BackupCall& call);
  void Record(const BackupTaken& backup);
  void Proved(BackupProved& event);
  // Called after ENDs are applied, which may unblock a backup.
  void GiveWaiting();
  // Called when the log refuses ENDs. A full log must not block backups.
  void EndsRefused();
  void AnswerWaiting(const Refusal& why);

 private:
  void Prove(BackupCall& call);

  Node& node_;
  FinishingTransactions& finishing_;
  AuditRecorder& audit_;
  std::vector<BackupProved> waiting_;  // For END to be applied.
};

}  // namespace assent::coordinator
