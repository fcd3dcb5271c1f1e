// Admission control for new transactions and branches.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "coordinator/server/state/node.h"
#include "coordinator/server/transactions/client_shares.h"
#include "coordinator/server/transactions/messages.h"

namespace assent::coordinator {

struct LiveLoad {
  size_t transactions = 0;
  const std::map<std::string, Gtrid>& client_keys;
  const ClientShares& shares;
};

// nullopt if the transaction may begin.
std::optional<Refusal> WhyNotBegin(Node& node, const LiveLoad& live, const BeginCall& call);
// The same for a branch that a client registers at the coordinator.
std::optional<Refusal> WhyNotBranch(Node& node, const BranchAsked& asked);
// The same for a new branch at this agent; null if the agent is not chosen yet.
std::optional<Refusal> WhyNotNewBranch(const Node& node, const std::string& resource,
                                       const AgentRegistry::Link* link);
// The same for any attempt at this agent, which has to seal it if the resource has an outbox.
std::optional<Refusal> WhyUnsealed(const Node& node, const AgentRegistry::Link& link,
                                   const std::string& resource);
// The same for a branch of a three-phase commit that this agent holds.
std::optional<Refusal> WhyNotVoter(const AgentRegistry::Link& link, const std::string& resource);

Refusal RefusalOf(RegistrationRefusal why, const Gtrid& gtrid);

// Refuses a promoted branch that could not be recovered or isolated (docs/internals/promotion.md).
std::optional<Refusal> WhyNotPromoted(const Node& node, const std::string& resource,
                                      const std::optional<AppHeldNews>& app_held,
                                      GlobalIsolation isolation);

}  // namespace assent::coordinator
