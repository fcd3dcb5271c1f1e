// Encodes and decodes queries and their results; part of link/wire.h.
#pragma once

#include "assent/v1/agent_link.pb.h"
#include "assent/v1/branch_service.pb.h"
#include "link/messages.h"

namespace assent::link {

using Columns = google::protobuf::RepeatedPtrField<v1::Column>;
using Rows = google::protobuf::RepeatedPtrField<v1::Row>;

void Fill(const query::Rows& from, Columns* columns, Rows* rows);
void Fill(const QueryAsked& from, v1::QueryDatabase* to);
void Fill(const QueryTold& from, v1::DatabaseQueried* to);

query::Rows FromProto(const Columns& columns, const Rows& rows);
QueryAsked FromProto(const v1::QueryDatabase& from);
QueryTold FromProto(const v1::DatabaseQueried& from);

}  // namespace assent::link
