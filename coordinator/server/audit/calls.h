// Validates the requests of messages.h and encodes their replies.
#pragma once

#include "assent/v1/admin_service.pb.h"
#include "coordinator/server/audit/messages.h"

namespace assent::coordinator {

Result<ActsCall> FromProto(const v1::ListActsRequest& request);
void Fill(const ActsAnswer& from, v1::ListActsReply* to);

}  // namespace assent::coordinator
