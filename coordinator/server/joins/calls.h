// Converts the calls of messages.h to and from the driver's values.
#pragma once

#include "assent/v1/transaction_service.pb.h"
#include "base/status.h"
#include "coordinator/server/joins/messages.h"

namespace assent::coordinator {

void Fill(const StartJoinAnswer& from, v1::StartJoinReply* to);
void Fill(const FinishJoinAnswer& from, v1::FinishJoinReply* to);
void Fill(const AwaitJoinAnswer& from, v1::AwaitJoinReply* to);

// Without `reply`. INVALID_ARGUMENT names the field.
Result<StartJoinCall> FromProto(const v1::StartJoinRequest& request);
Result<FinishJoinCall> FromProto(const v1::FinishJoinRequest& request);
Result<AwaitJoinCall> FromProto(const v1::AwaitJoinRequest& request);

}  // namespace assent::coordinator
