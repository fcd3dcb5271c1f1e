// Pauses resources, drains agents, and creates the tables that agents need.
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
class ResourceMaintenance {
 public:
  ResourceMaintenance(Node& node, const LiveTransactions& live,
                      const FinishingTransactions& finishing, AuditRecorder& acts,
                      Examinations& examinations)
      : node_(node),
        live_(live),
        finishing_(finishing),
        audit_(acts),
        examinations_(examinations) {}

  void Pause(PauseCall& call);
  void Drain(DrainCall& call);
  void Init(InitResourceCall& call);
  // Whether the agent may remove a resource that it is leaving.
  bool Releases(const AgentRegistry::Link& link, const std::string& resource) const;

  // Called when this node becomes leader.
  void ResumeDrains();
  void ExpireDrains();

 private:
  void SetDrain(uint64_t incarnation, Duration keep);
  DrainAnswer LeftAt(const std::string& agent);

  Node& node_;
  const LiveTransactions& live_;
  const FinishingTransactions& finishing_;
  AuditRecorder& audit_;
  Examinations& examinations_;
};

}  // namespace assent::coordinator
