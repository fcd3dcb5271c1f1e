#include "coordinator/server/access/policy_keeper.h"

#include <utility>

#include "coordinator/server/access/grants.h"
#include "coordinator/server/audit/found_text.h"

namespace assent::coordinator {

void PolicyKeeper::Show(PolicyCall& call) const {
  if (!call.local && !node_.Ready()) return call.reply(node_.NotLeading());
  PolicyAnswer answer{.node = node_.limits().guard->MakeReport()};
  if (const auto active = node_.limits().guard->active()) {
    answer.text = active->record.text;
    answer.mode = active->policy.Mode();
  }
  for (const auto& [name, resource] : node_.Resources()) {
    for (const std::string& agent : resource.agents) answer.agents.try_emplace(agent);
  }
  for (const auto& [id, link] : node_.agents().links())
    answer.agents[link.hello.agent_id] = link.access;
  call.reply(std::move(answer));
}

std::vector<ReviewedServer> PolicyKeeper::Servers() const {
  std::vector<ReviewedServer> servers;
  for (const txlog::Member& member : node_.group().members) {
    if (const auto identity = node_.limits().member_identity(member.id))
      servers.push_back(
          {.id = std::to_string(member.id), .identity = *identity, .voter = member.voter});
  }
  std::map<std::string, ReviewedServer> agents;
  for (const auto& [name, resource] : node_.Resources()) {
    for (const std::string& agent : resource.agents) agents[agent].resources.insert(name);
  }
  for (const auto& [id, link] : node_.agents().links()) {
    ReviewedServer& agent = agents[link.hello.agent_id];
    agent.identity = link.outbox->identity();
    agent.enforces_policy = link.hello.enforces_policy;
    agent.resources.insert(link.hello.configured.begin(), link.hello.configured.end());
  }
  for (auto& [id, agent] : agents) {
    agent.role = access::Role::kAgent;
    agent.id = id;
    servers.push_back(std::move(agent));
  }
  return servers;
}

std::optional<Refusal> PolicyKeeper::WhyNot(const ApplyPolicyCall& call) const {
  if (!node_.Ready()) return node_.NotLeading();
  if (!node_.Has(LogFeature::kPolicy)) {
    return Refusal{FailedPrecondition(
        "a policy cannot be stored until every coordinator is upgraded and reachable, and "
        "record_set is 0 or at least 3; see record_set_waits in the leader's log, and retry")};
  }
  if (waiting_)
    return Refusal{FailedPrecondition("another change of the policy is in progress: retry")};
  const access::Guard& guard = *node_.limits().guard;
  const access::IdentityPtr& caller = call.by.permit.identity();
  const auto active = guard.active();
  // Another change may have been applied since the call arrived.
  const access::Permit now = guard.For(caller, access::RuleOf("ApplyPolicy"));
  if (!now.AlsoAllows(*caller)) return Refusal{now.CheckRole()};
  if (call.text == node_.table().state().policy.text) return std::nullopt;
  Status reviewed =
      ReviewPolicy(*call.policy, {.current = active == nullptr ? nullptr : &active->policy,
                                  .caller = caller,
                                  .servers = Servers(),
                                  .force = call.force});
  if (reviewed.ok()) return std::nullopt;
  return Refusal{std::move(reviewed)};
}

void PolicyKeeper::Apply(ApplyPolicyCall& call) {
  if (auto refusal = WhyNot(call)) return call.reply(*std::move(refusal));
  const access::PolicyRecord& current = node_.table().state().policy;
  const bool changed = call.text != current.text;
  if (call.dry_run || !changed) return call.reply(ApplyPolicyAnswer{current.version, changed});
  const std::string found =
      "mode " + call.policy->Mode() + ", SHA-256 " + access::DigestOf(call.text);
  audit_.Around<ApplyPolicyCall>(
      call, acts::Kind::kApplyPolicy, "version " + std::to_string(current.version + 1),
      WithForce(call.force, found), [this, replaces = current.version](ApplyPolicyCall& recorded) {
        if (node_.table().state().policy.version == replaces) return Propose(recorded);
        recorded.reply(
            Refusal{FailedPrecondition("the policy has just been changed: review it, and retry")});
      });
}

void PolicyKeeper::Propose(ApplyPolicyCall& call) {
  if (auto refusal = WhyNot(call)) return call.reply(*std::move(refusal));
  const access::PolicyRecord& current = node_.table().state().policy;
  waiting_ = std::move(call.reply);
  // The secret stays, so that the tokens of live transactions remain valid.
  node_.Propose(
      access::PolicyRecord{.version = current.version + 1,
                           .text = std::move(call.text),
                           .secret = current.version == 0 ? access::NewSecret() : current.secret},
      [this, term = node_.term()] {
        if (term == node_.term())
          Fail({Unavailable("the log refused the record, and nothing was done: retry")});
      });
}

bool PolicyKeeper::NowRestricts(const access::IdentityPtr& identity) const {
  const access::Guard* guard = node_.limits().guard;
  if (guard == nullptr || guard->version() == 0 || identity == nullptr) return false;
  return guard->For(identity, {}).enforced() || guard->Revokes(*identity);
}

Status PolicyKeeper::CheckLink(const AgentOutbox& link, const AgentHello& hello) const {
  if (hello.agent_id.empty() || !NowRestricts(link.identity())) return Ok();
  return CheckAgent(node_.limits().guard->For(link.identity(), access::RuleOf("Connect")), hello);
}

access::PolicyRecord PolicyKeeper::For(const AgentOutbox& link) const {
  const auto active = node_.limits().guard == nullptr ? nullptr : node_.limits().guard->active();
  if (active == nullptr) return {};
  access::PolicyRecord record = active->record;
  const access::IdentityPtr identity = link.identity();
  const access::Principal* peer = identity == nullptr ? nullptr : active->policy.Find(*identity);
  if (peer == nullptr || peer->role != access::Role::kAgent || active->policy.Revokes(*identity))
    record.secret = access::DigestOf("not an agent " + record.secret);
  return record;
}

Status PolicyKeeper::Applied() {
  const access::PolicyRecord& policy = node_.table().state().policy;
  if (policy.version == 0 || node_.limits().guard == nullptr) return Ok();
  Status installed = node_.limits().guard->Install(node_.table().group()->incarnation, policy);
  if (!installed.ok()) return installed;
  for (auto& [id, link] : node_.agents().links()) link.gathered.policy = For(*link.outbox);
  if (waiting_)
    std::exchange(waiting_, nullptr)(ApplyPolicyAnswer{policy.version, /*changed=*/true});
  return Ok();
}

void PolicyKeeper::Fail(const Refusal& why) {
  if (waiting_) std::exchange(waiting_, nullptr)(why);
}

}  // namespace assent::coordinator
