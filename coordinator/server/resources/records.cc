#include "coordinator/server/resources/records.h"

namespace assent::coordinator {
namespace {

CatalogResource ReadCatalogEntry(const v1::CatalogEntry& from) {
  return {.name = from.name(),
          .kind = from.kind(),
          .identity = from.identity(),
          .server = from.server(),
          .agents = {from.agents().begin(), from.agents().end()},
          .outbox = from.outbox(),
          .service = from.service()};
}

void WriteLoggedEntry(const CatalogResource& from, v1::CatalogEntry* to) {
  WriteCatalogEntry(from, to);
  to->set_outbox(from.outbox);
  to->set_service(from.service);
}

}  // namespace

void Write(const CatalogChange& record, v1::LogRecord* to) {
  v1::CatalogChange* change = to->mutable_catalog_change();
  change->set_kind(static_cast<v1::CatalogChange::Kind>(record.kind));
  WriteLoggedEntry(record.resource, change->mutable_resource());
}

void Write(const AgentDrained& record, v1::LogRecord* to) {
  to->mutable_agent_drained()->set_incarnation(record.incarnation);
  to->mutable_agent_drained()->set_keep_ms(record.keep_ms);
}

void Write(const BackupTaken& record, v1::LogRecord* to) {
  to->mutable_backup_taken()->set_at_ms(record.at_ms);
}

Result<CatalogChange> Read(const v1::CatalogChange& proto) {
  if (!v1::CatalogChange::Kind_IsValid(proto.kind()) ||
      proto.kind() == v1::CatalogChange::KIND_UNSPECIFIED) {
    return DataLoss("a catalog change of kind " + std::to_string(proto.kind()));
  }
  return CatalogChange{.kind = static_cast<CatalogChange::Kind>(proto.kind()),
                       .resource = ReadCatalogEntry(proto.resource())};
}

// Writes no field for a state without these records, so that older versions can read the snapshot.
void WriteCatalog(const DecisionTable::State& state, v1::TableSnapshot* proto) {
  for (const auto& [name, entry] : state.catalog.resources)
    WriteLoggedEntry(entry, proto->add_catalog());
  proto->set_catalog_shrunk(state.catalog.shrunk);
  proto->set_catalog_unconfirmed(state.catalog.unconfirmed);
  for (const auto& [incarnation, keep_ms] : state.maintenance.drains) {
    v1::AgentDrained* drain = proto->add_drains();
    drain->set_incarnation(incarnation);
    drain->set_keep_ms(keep_ms);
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

}  // namespace assent::coordinator
