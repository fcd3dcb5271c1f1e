// Encodes the log records and the snapshot state of the catalog and of maintenance. Read errors are
// DATA_LOSS.
#pragma once

#include <string>

#include "assent/v1/log_records.pb.h"
#include "base/status.h"
#include "coordinator/core/decision_table.h"

namespace assent::coordinator {

template <typename Proto>
void WriteCatalogEntry(const CatalogResource& from, Proto* to) {
  to->set_name(from.name);
  to->set_kind(from.kind);
  to->set_identity(from.identity);
  to->set_server(from.server);
  for (const std::string& agent : from.agents) to->add_agents(agent);
}

void Write(const CatalogChange& record, v1::LogRecord* to);
void Write(const AgentDrained& record, v1::LogRecord* to);
void Write(const BackupTaken& record, v1::LogRecord* to);
Result<CatalogChange> Read(const v1::CatalogChange& proto);
void WriteCatalog(const DecisionTable::State& state, v1::TableSnapshot* proto);
void ReadCatalog(const v1::TableSnapshot& proto, DecisionTable::State* state);

}  // namespace assent::coordinator
