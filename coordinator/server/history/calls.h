// Validates and encodes the calls of messages.h.
#pragma once

#include "assent/v1/admin_service.pb.h"
#include "coordinator/server/history/messages.h"

namespace assent::coordinator {

Result<AcceptResourceCall> FromProto(const v1::AcceptResourceRequest& request);
Result<ClearResourceCall> FromProto(const v1::ClearResourceRequest& request);
Result<TornCall> FromProto(const v1::ListTornRequest& request);
void Fill(const TornAnswer& from, v1::ListTornReply* to);

}  // namespace assent::coordinator
