// Calls of operators that keep new work away for a while or make tables, and what operators did.
#pragma once

#include <optional>
#include <string>

#include "coordinator/server/audit/audit_recorder.h"
#include "coordinator/server/resources/examinations.h"
#include "coordinator/server/state/node.h"
#include "coordinator/server/transactions/finishing_transactions.h"
#include "coordinator/server/transactions/live_transactions.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class OperatorCalls {
 public:
  OperatorCalls(Node& node, const LiveTransactions& live, const FinishingTransactions& finishing,
                ActRecorder& acts, Examinations& examinations)
      : node_(node), live_(live), finishing_(finishing), acts_(acts), examinations_(examinations) {}

  void Pause(PauseCall& call);
  void Drain(DrainCall& call);
  void Init(InitResourceCall& call);
  void Show(ActsCall& call) const;

  // This node has taken the lead.
  void ResumeDrains();
  // kUpkeep.
  void ExpireDrains();

 private:
  void SetDrain(uint64_t incarnation, Duration keep);
  DrainAnswer LeftAt(const std::string& agent);

  Node& node_;
  const LiveTransactions& live_;
  const FinishingTransactions& finishing_;
  ActRecorder& acts_;
  Examinations& examinations_;
};

}  // namespace assent::coordinator
