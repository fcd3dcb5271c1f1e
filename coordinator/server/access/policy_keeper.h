// Changes the access policy in the log of group 0, and passes it to this node's guard and its
// agents.
#pragma once

#include <optional>

#include "coordinator/server/access/messages.h"
#include "coordinator/server/access/policy_review.h"
#include "coordinator/server/audit/audit_recorder.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only. Show and Apply need Limits::guard.
class PolicyKeeper {
 public:
  PolicyKeeper(Node& node, AuditRecorder& audit) : node_(node), audit_(audit) {}

  void Show(PolicyCall& call) const;
  void Apply(ApplyPolicyCall& call);

  // A starting node may admit a call or a link before it has read the policy. These two refuse
  // them.
  template <typename Call>
  bool Admits(Call& call, const access::Permit& permit) const {
    if (permit.has_policy() || !NowRestricts(permit.identity())) return true;
    call.reply(
        Refusal{Unavailable("the access policy has just been loaded: retry"), Reason::kNotLeader});
    return false;
  }
  Status CheckLink(const AgentOutbox& link, const AgentHello& hello) const;

  // The policy for a link to any group. It has the real token key only if the peer is an agent.
  access::PolicyRecord For(const AgentOutbox& link) const;
  // After a record or a snapshot. An error is fatal to the node.
  Status Applied();
  void Fail(const Refusal& why);

 private:
  std::optional<Refusal> WhyNot(const ApplyPolicyCall& call) const;
  bool NowRestricts(const access::IdentityPtr& identity) const;
  std::vector<ReviewedServer> Servers() const;
  void Propose(ApplyPolicyCall& call);

  Node& node_;
  AuditRecorder& audit_;
  Reply<ApplyPolicyAnswer> waiting_;  // Set while a change is in the log.
};

}  // namespace assent::coordinator
