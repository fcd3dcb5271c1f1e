// Validates the requests of messages.h and encodes their replies.
#pragma once

#include "assent/v1/admin_service.pb.h"
#include "coordinator/server/status/messages.h"

namespace assent::coordinator {

Result<StatusCall> FromProto(const v1::GetStatusRequest&);
Result<MetricsCall> FromProto(const v1::GetMetricsRequest&);
void Fill(const StatusAnswer& from, v1::GetStatusReply* to);

}  // namespace assent::coordinator
