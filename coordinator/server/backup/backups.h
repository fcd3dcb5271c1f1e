// Backups of the group's state, as a leader gives them.
//
// What is done in the databases should be over in the backup too: a restored group would tell the
// agents to commit it again, and where a branch that is gone leaves no evidence they would have to
// call that a hazard.
//
// A leader that is over may lack the newest decisions without knowing it: the log proves the lead
// first, and by then has handed over all that was committed before the call.
#pragma once

#include <vector>

#include "coordinator/server/state/node.h"
#include "coordinator/server/transactions/finishing_transactions.h"

#include "coordinator/server/backup/messages.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class Backups {
 public:
  Backups(Node& node, FinishingTransactions& finishing) : node_(node), finishing_(finishing) {
    finishing_.ends().OnRefused([this] { EndsRefused(); });
  }

  void Ask(BackupCall& call);
  void Record(const BackupTaken& backup);
  void Proved(BackupProved& event);
  // ENDs were applied: it may be what one waits for.
  void GiveWaiting();
  // The log refuses ENDs. A full log must not keep backups back, least of all.
  void EndsRefused();
  void AnswerWaiting(const Refusal& why);

 private:
  Node& node_;
  FinishingTransactions& finishing_;
  std::vector<BackupProved> waiting_;  // For END to be applied.
};

}  // namespace assent::coordinator
