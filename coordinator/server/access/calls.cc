#include "coordinator/server/access/calls.h"

#include "base/access/policy_file.h"
#include "base/visible.h"
#include "coordinator/server/wire/fields.h"
#include "link/access_wire.h"

namespace assent::coordinator {

Result<PolicyCall> FromProto(const v1::GetPolicyRequest& request) {
  return PolicyCall{.local = request.local()};
}

Result<ApplyPolicyCall> FromProto(const v1::ApplyPolicyRequest& request) {
  constexpr size_t kFileNameBytesMax = 4096;
  if (Status name = CheckLength("file_name", request.file_name(), kFileNameBytesMax); !name.ok())
    return name;
  Result<access::Policy> policy = access::ParsePolicy(
      request.text(), request.file_name().empty() ? "policy" : Visible(request.file_name()));
  if (!policy.ok()) return policy.status();
  return ApplyPolicyCall{.text = request.text(),
                         .policy = std::make_shared<access::Policy>(*std::move(policy)),
                         .dry_run = request.dry_run(),
                         .force = request.force()};
}

void Fill(const PolicyAnswer& from, v1::GetPolicyReply* to) {
  to->set_text(from.text);
  to->set_mode(from.mode);
  link::Fill(from.node, to->mutable_node());
  for (const auto& [id, report] : from.agents) {
    v1::AgentAccess* agent = to->add_agents();
    agent->set_agent_id(id);
    if (report) link::Fill(*report, agent->mutable_report());
  }
}

void Fill(const ApplyPolicyAnswer& from, v1::ApplyPolicyReply* to) {
  to->set_version(from.version);
  to->set_changed(from.changed);
}

}  // namespace assent::coordinator
