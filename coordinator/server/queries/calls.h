// Validates the requests of messages.h and encodes their replies.
#pragma once

#include "assent/v1/admin_service.pb.h"
#include "coordinator/server/queries/messages.h"

namespace assent::coordinator {

Result<AskCall> FromProto(const v1::AskRequest& request);
void Fill(const AskAnswer& from, v1::AskReply* to);

}  // namespace assent::coordinator
