// Checks the resources and lock names of a call against the caller's grants, for the entry point.
// Ownership and the patterns of Ask depend on the driver's state, and are checked there.
#pragma once

#include "coordinator/server/joins/messages.h"
#include "coordinator/server/locks/messages.h"
#include "coordinator/server/transactions/messages.h"

namespace assent::coordinator {

// These two also put the idempotency key into the scope of the service.
Status CheckGrants(const access::Permit& permit, BeginCall& call);
Status CheckGrants(const access::Permit& permit, CommitCall& call);

Status CheckGrants(const access::Permit& permit, FinishJoinCall& call);

inline Status CheckGrants(const access::Permit& permit, AddBranchCall& call) {
  return permit.CheckWrite(call.branch.resource);
}
inline Status CheckGrants(const access::Permit& permit, AcquireLockCall& call) {
  return permit.CheckLock(call.name);
}
inline Status CheckGrants(const access::Permit& permit, ReleaseLockCall& call) {
  return permit.CheckLock(call.name);
}
inline Status CheckGrants(const access::Permit& permit, CheckLockCall& call) {
  return permit.CheckLock(call.name);
}
inline Status CheckGrants(const access::Permit& permit, WatchLockCall& call) {
  return permit.CheckLock(call.name);
}
inline Status CheckGrants(const access::Permit& permit, ListLocksCall& call) {
  return permit.IsService() ? permit.CheckLock(call.prefix) : Ok();
}

// The hello without the resources that the agent may not serve, so that it can serve the others.
// Unchanged if there are no others, or if the agent is too old to learn of the removal.
AgentHello WithGrantedResources(const access::Permit& permit, AgentHello hello);
// The role, the id and the resources of an agent.
Status CheckAgent(const access::Permit& permit, const AgentHello& hello);
// Drops the reports about branches on resources that the agent may not serve.
void DropUngranted(const access::Permit& permit, AgentInput* input);

}  // namespace assent::coordinator
