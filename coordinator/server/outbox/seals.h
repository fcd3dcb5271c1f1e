// Tells relays when the messages of a transaction may be sent, and when every branch of a resource
// is sealed (docs/internals/outbox.md).
#pragma once

#include <map>
#include <string>

#include "coordinator/server/recovery/unreported_commits.h"
#include "coordinator/server/transactions/live_transactions.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class Seals {
 public:
  Seals(Node& node, const LiveTransactions& live, const FinishingTransactions& finishing,
        UnreportedCommits& unreported)
      : node_(node), live_(live), finishing_(finishing), unreported_(unreported) {}

  link::SealAnswer Answer(const link::SealQuestion& question);
  // Makes the agents of this one's resources look for an outbox that another has found.
  void AgentConnected(const AgentHello& hello);

 private:
  link::SealState StateOf(const Gtrid& gtrid) const;
  std::string WhyUnready(const std::string& resource);
  // Returns a link that has not announced the outbox, or null.
  const AgentRegistry::Link* ProbeUnsealing(const std::string& resource);

  Node& node_;
  const LiveTransactions& live_;
  const FinishingTransactions& finishing_;
  UnreportedCommits& unreported_;
  // By resource: the first transaction that began while all of its agents were sealing.
  std::map<std::string, Position> sealed_from_;
};

}  // namespace assent::coordinator
