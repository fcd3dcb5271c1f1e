#include "participant-agent/server/api/grants.h"

#include <array>

namespace assent::agent {
namespace {

template <typename Asked>
void Attach(Participant by, const Gtrid& gtrid, const std::string& token, Asked* to) {
  by.unproven = by.permit.has_policy() && !by.permit.HasToken(gtrid, token);
  to->by = std::move(by);
}

Status Grant(const OpenCall& call, Participant by, Event& event) {
  auto& open = std::get<OpenAsked>(event);
  Attach(std::move(by), open.gtrid, call.request.token(), &open);
  const access::Permit& permit = open.by.permit;
  const std::string& resource = open.gid ? open.gid->bqual.resource : open.resource;
  const bool reader = permit.IsService() && !permit.principal()->write.Match(resource);
  if (open.start.read_only) {
    open.start.must_not_write = reader && permit.enforced();
    return permit.CheckRead(resource);
  }
  Status writes = permit.CheckWrite(resource);
  if (writes.ok() || !reader || !permit.principal()->read.Match(resource)) return writes;
  return PermissionDenied(writes.message() +
                          "; to use the read grant, open the branch with read_only");
}

Status Grant(const EnlistCall& call, Participant by, Event& event) {
  auto& enlist = std::get<EnlistAsked>(event);
  Attach(std::move(by), enlist.gtrid, call.request.token(), &enlist);
  return enlist.by.permit.CheckWrite(enlist.resource);
}

Status Grant(const VoteCall& call, Participant by, Event& event) {
  auto& vote = std::get<VoteCalled>(event);
  Attach(std::move(by), vote.gid.gtrid, call.request.token(), &vote);
  return vote.by.permit.CheckWrite(vote.gid.bqual.resource);
}

Status Grant(const ExecuteCall&, Participant by, Event& event) {
  auto& execute = std::get<ExecuteAsked>(event);
  execute.permit = std::move(by.permit);
  return execute.permit.CheckRead(execute.gid.bqual.resource);
}

Status Grant(const StreamCall&, Participant by, Event& event) {
  auto& stream = std::get<StreamAsked>(event);
  stream.permit = std::move(by.permit);
  return stream.permit.CheckRead(stream.gid.bqual.resource);
}

Status Grant(const VotersCall&, const Participant&, Event&) { return Ok(); }

}  // namespace

access::Rule RuleFor(const AgentCall& call) {
  using access::RuleOf;
  static const std::array kByCall = {RuleOf("Open"),   RuleOf("Execute"), RuleOf("ExecuteStream"),
                                     RuleOf("Enlist"), RuleOf("Vote"),    RuleOf("AskVoters")};
  static_assert(std::tuple_size_v<decltype(kByCall)> == std::variant_size_v<AgentCall>);
  return kByCall[call.index()];
}

Status CheckGrants(const AgentCall& call, Participant by, Event& event) {
  return std::visit([&](const auto& one) { return Grant(one, std::move(by), event); }, call);
}

}  // namespace assent::agent
