#include "coordinator/server/access/grants.h"

#include "base/mutant.h"
#include "coordinator/core/scoped_key.h"

namespace assent::coordinator {

Status CheckGrants(const access::Permit& permit, BeginCall& call) {
  for (const BranchAsked& branch : call.branches) {
    // The agent checks whether an agent-held branch may write.
    Status granted =
        branch.app_held ? permit.CheckWrite(branch.resource) : permit.CheckRead(branch.resource);
    if (!granted.ok()) return granted;
  }
  if (call.client_key.empty() || !permit.IsService() || MutantOn(Mutant::kSharedKeys)) return Ok();
  call.service = permit.principal()->name;
  if (permit.enforced()) call.client_key = ScopedKey(call.client_key, call.service);
  return Ok();
}

Status CheckGrants(const access::Permit& permit, CommitCall& call) {
  // A false vote for a joiner's branch would tear the transaction. The agent is asked instead.
  std::erase_if(call.tickets,
                [&](const Ticket& one) { return !permit.MayWrite(one.gid.bqual.resource); });
  if (!call.next) return Ok();
  // A denial of the next transaction must not fail this one.
  call.next->permit = permit;
  if (!CheckGrants(permit, *call.next).ok()) call.next.reset();
  return Ok();
}

Status CheckGrants(const access::Permit& permit, FinishJoinCall& call) {
  std::erase_if(call.tickets,
                [&](const Ticket& one) { return !permit.MayWrite(one.gid.bqual.resource); });
  return Ok();
}

AgentHello WithGrantedResources(const access::Permit& permit, AgentHello hello) {
  constexpr size_t kWithheldMax = 100;  // No agent has more resources.
  if (!hello.takes_partial_grants || !permit.enforced() || !permit.CheckRole().ok()) return hello;
  std::vector<std::string> granted;
  std::vector<std::string> withheld;
  for (const std::string& name : hello.configured) {
    const bool denied = IsResourceName(name) && !permit.CheckServes(name).ok();
    (denied ? withheld : granted).push_back(name);
  }
  if (granted.empty() || withheld.size() > kWithheldMax) return hello;
  std::erase_if(hello.resources, [&](const ServedResource& served) {
    return std::ranges::count(withheld, served.name) > 0;
  });
  hello.configured = std::move(granted);
  hello.withheld = std::move(withheld);
  return hello;
}

Status CheckAgent(const access::Permit& permit, const AgentHello& hello) {
  if (Status role = permit.CheckRole(); !role.ok()) return role;
  if (Status id = permit.CheckAgentId(hello.agent_id); !id.ok()) return id;
  for (const std::string& name : hello.configured) {
    if (Status serves = permit.CheckServes(name); !serves.ok()) return serves;
  }
  for (const ServedResource& resource : hello.resources) {
    if (Status serves = permit.CheckServes(resource.name); !serves.ok()) return serves;
  }
  return hello.enforces_policy ? Ok() : permit.Deny("an agent version that enforces the policy");
}

void DropUngranted(const access::Permit& permit, AgentInput* input) {
  const auto denied = [&permit](const auto& item) {
    return !permit.CheckServes(item.gid.bqual.resource).ok();
  };
  std::erase_if(input->votes, denied);
  std::erase_if(input->lost, denied);
  std::erase_if(input->claims, denied);
  std::erase_if(input->inquiries, denied);
  std::erase_if(input->finished, denied);
  std::erase_if(input->voter_replies, denied);
  const auto of_other = [&permit](const auto& item) {
    return !permit.CheckServes(item.resource).ok();
  };
  std::erase_if(input->histories, of_other);
  std::erase_if(input->lock_waits, of_other);
  std::erase_if(input->seal_questions, of_other);
}

}  // namespace assent::coordinator
