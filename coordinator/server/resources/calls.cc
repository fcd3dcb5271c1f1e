#include "coordinator/server/resources/calls.h"

#include <chrono>
#include <string>

#include "base/utf8_prefix.h"
#include "coordinator/server/resources/records.h"
#include "coordinator/server/wire/fields.h"
#include "link/inspection_wire.h"

namespace assent::coordinator {

Result<ResourcesCall> FromProto(const v1::ListResourcesRequest&) { return ResourcesCall{}; }

Result<CatalogCall> FromProto(const v1::RemoveResourceRequest& request) {
  if (!IsResourceName(request.resource())) {
    return InvalidArgument("resource '" + Utf8Prefix(request.resource(), kShownNameMax) +
                           "' is not a resource name; see `assentctl resource list`");
  }
  CatalogCall call{
      .change = {.kind = CatalogChange::Kind::kRemove, .resource = {.name = request.resource()}},
      .force = request.force()};
  if (!request.agent_id().empty()) {
    call.change.kind = CatalogChange::Kind::kRemoveAgents;
    call.change.resource.agents.insert(Utf8Prefix(request.agent_id(), kShownNameMax));
  }
  return call;
}

Result<CatalogCall> FromProto(const v1::ConfirmResourcesRequest&) {
  return CatalogCall{.change = {.kind = CatalogChange::Kind::kConfirm}};
}

Result<InitResourceCall> FromProto(const v1::InitResourceRequest& request) {
  if (Status named = CheckResource(request.resource()); !named.ok()) return named;
  return InitResourceCall{.resource = request.resource()};
}

Result<PauseCall> FromProto(const v1::PauseRequest& request) {
  if (Status named = CheckResource(request.resource()); !named.ok()) return named;
  return PauseCall{.resource = request.resource()};
}

Result<PauseCall> FromProto(const v1::ResumeRequest& request) {
  if (Status named = CheckResource(request.resource()); !named.ok()) return named;
  return PauseCall{.resource = request.resource(), .pause = false};
}

Result<DrainCall> FromProto(const v1::DrainAgentRequest& request) {
  constexpr uint64_t kKeepMax = 600'000;
  if (request.agent_id().empty()) return InvalidArgument("agent_id is empty: name the agent");
  if (request.keep_ms() > kKeepMax) {
    return InvalidArgument("keep_ms " + std::to_string(request.keep_ms()) + " is more than " +
                           std::to_string(kKeepMax) + ": use a lower value, and renew the drain");
  }
  return DrainCall{.agent = request.agent_id(),
                   .keep = std::chrono::milliseconds(request.keep_ms())};
}

Result<ExamineCall> FromProto(const v1::ExamineRequest& request) {
  ExamineCall call;
  for (const std::string& name : request.resources()) {
    if (Status named = CheckResource(name); !named.ok()) return named;
    call.resources.push_back(name);
  }
  return call;
}

void Fill(const DrainAnswer& from, v1::DrainAgentReply* to) {
  to->set_live_branches(from.live);
  to->set_pending_branches(from.pending);
}

void Fill(const ExamineAnswer& from, v1::ExamineReply* to) {
  for (const Examination& one : from.examinations) {
    v1::Examination* examination = to->add_examinations();
    examination->set_resource(one.resource);
    examination->set_agent_id(one.agent);
    examination->set_server(one.server);
    for (const checkup::Check& check : one.checks) link::Fill(check, examination->add_checks());
  }
  FillUnasked(from.unasked, to->mutable_unasked());
}

void Fill(const ResourcesAnswer& from, v1::ListResourcesReply* to) {
  to->set_incomplete(from.incomplete);
  for (const ListedResource& resource : from.resources) {
    v1::ListedResource* one = to->add_resources();
    WriteCatalogEntry(resource.entry, one);
    for (const std::string& agent : resource.connected) one->add_connected_agents(agent);
  }
}

}  // namespace assent::coordinator
