// The catalog and the maintenance state to and from their messages, in the log and in AdminService.
#pragma once

#include "assent/v1/admin_service.pb.h"
#include "assent/v1/log_records.pb.h"
#include "base/status.h"
#include "coordinator/server/driver/events.h"

namespace assent::coordinator {

v1::LogRecord ToProto(const RecordSetRaised& record);
v1::LogRecord ToProto(const CatalogChange& record);
v1::LogRecord ToProto(const AgentDrained& record);
v1::LogRecord ToProto(const BackupTaken& record);
// DATA_LOSS: it is of no known kind.
Result<CatalogChange> FromProto(const v1::CatalogChange& proto);

// Writes no field for a state without these records, so that older versions can read the snapshot.
void WriteCatalog(const DecisionTable::State& state, v1::TableSnapshot* proto);
void ReadCatalog(const v1::TableSnapshot& proto, DecisionTable::State* state);

// Without `reply`. INVALID_ARGUMENT names the field.
Result<CatalogCall> FromProto(const v1::RemoveResourceRequest& request);
Result<CatalogCall> FromProto(const v1::ConfirmResourcesRequest& request);
void Fill(const ResourcesAnswer& from, v1::ListResourcesReply* to);
inline void Fill(const CatalogAnswer&, v1::RemoveResourceReply*) {}
inline void Fill(const CatalogAnswer&, v1::ConfirmResourcesReply*) {}

}  // namespace assent::coordinator
