#include "coordinator/server/resources/records.h"

#include <string>

#include "base/utf8_prefix.h"

namespace assent::coordinator {
namespace {

template <typename Proto>
void WriteCatalogEntry(const CatalogResource& from, Proto* to) {
  to->set_name(from.name);
  to->set_kind(from.kind);
  to->set_identity(from.identity);
  to->set_server(from.server);
  for (const std::string& agent : from.agents) to->add_agents(agent);
}

CatalogResource ReadCatalogEntry(const v1::CatalogEntry& from) {
  return {.name = from.name(),
          .kind = from.kind(),
          .identity = from.identity(),
          .server = from.server(),
          .agents = {from.agents().begin(), from.agents().end()}};
}

}  // namespace

v1::LogRecord ToProto(const RecordSetRaised& record) {
  v1::LogRecord proto;
  proto.mutable_record_set_raised()->set_record_set(record.record_set);
  return proto;
}

v1::LogRecord ToProto(const CatalogChange& record) {
  v1::LogRecord proto;
  v1::CatalogChange* change = proto.mutable_catalog_change();
  change->set_kind(static_cast<v1::CatalogChange::Kind>(record.kind));
  WriteCatalogEntry(record.resource, change->mutable_resource());
  return proto;
}

v1::LogRecord ToProto(const AgentDrained& record) {
  v1::LogRecord proto;
  proto.mutable_agent_drained()->set_incarnation(record.incarnation);
  proto.mutable_agent_drained()->set_keep_ms(record.keep_ms);
  return proto;
}

v1::LogRecord ToProto(const BackupTaken& record) {
  v1::LogRecord proto;
  proto.mutable_backup_taken()->set_at_ms(record.at_ms);
  return proto;
}

Result<CatalogChange> FromProto(const v1::CatalogChange& proto) {
  if (!v1::CatalogChange::Kind_IsValid(proto.kind()) ||
      proto.kind() == v1::CatalogChange::KIND_UNSPECIFIED) {
    return DataLoss("a catalog change of kind " + std::to_string(proto.kind()));
  }
  return CatalogChange{.kind = static_cast<CatalogChange::Kind>(proto.kind()),
                       .resource = ReadCatalogEntry(proto.resource())};
}

void WriteCatalog(const DecisionTable::State& state, v1::TableSnapshot* proto) {
  for (const auto& [name, entry] : state.catalog.resources)
    WriteCatalogEntry(entry, proto->add_catalog());
  proto->set_catalog_shrunk(state.catalog.shrunk);
  proto->set_catalog_unconfirmed(state.catalog.unconfirmed);
  for (const auto& [incarnation, keep_ms] : state.maintenance.drains) {
    *proto->add_drains() = ToProto(AgentDrained{incarnation, keep_ms}).agent_drained();
  }
  proto->set_last_backup_ms(state.maintenance.last_backup_ms);
}

void ReadCatalog(const v1::TableSnapshot& proto, DecisionTable::State* state) {
  state->catalog.shrunk = proto.catalog_shrunk();
  state->catalog.unconfirmed = proto.catalog_unconfirmed();
  for (const v1::CatalogEntry& entry : proto.catalog()) state->catalog.Add(ReadCatalogEntry(entry));
  for (const v1::AgentDrained& drain : proto.drains())
    state->maintenance.Apply({drain.incarnation(), drain.keep_ms()});
  state->maintenance.last_backup_ms = proto.last_backup_ms();
}

Result<CatalogCall> FromProto(const v1::RemoveResourceRequest& request) {
  constexpr size_t kShownMax = 100;  // Longer than any resource name or agent id.
  if (!IsResourceName(request.resource())) {
    return InvalidArgument("resource '" + Utf8Prefix(request.resource(), kShownMax) +
                           "' is not a resource name; see `assentctl resource list`");
  }
  CatalogCall call{
      .change = {.kind = CatalogChange::Kind::kRemove, .resource = {.name = request.resource()}},
      .force = request.force()};
  if (!request.agent_id().empty()) {
    call.change.kind = CatalogChange::Kind::kRemoveAgents;
    call.change.resource.agents.insert(Utf8Prefix(request.agent_id(), kShownMax));
  }
  return call;
}

Result<CatalogCall> FromProto(const v1::ConfirmResourcesRequest&) {
  return CatalogCall{.change = {.kind = CatalogChange::Kind::kConfirm}};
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
