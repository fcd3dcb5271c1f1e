// Validation and encoding of the outbox calls.
#pragma once

#include "assent/v1/outbox.pb.h"
#include "coordinator/server/outbox/messages.h"

namespace assent::coordinator {

Result<ListOutboxCall> FromProto(const v1::ListOutboxRequest& request);
Result<ManageOutboxCall> FromProto(const v1::ManageOutboxRequest& request);
void Fill(const OutboxAnswer& from, v1::OutboxReply* to);

}  // namespace assent::coordinator
