// Validates and encodes the calls of BatchService.
#pragma once

#include "assent/v1/batch_service.pb.h"
#include "coordinator/server/access/grants.h"
#include "coordinator/server/batches/messages.h"

namespace assent::coordinator {

Result<BatchCall> FromProto(const v1::BatchRequest& request);
void Fill(const BatchAnswer& from, v1::BatchReply* to);

inline Status CheckGrants(const access::Permit& permit, BatchCall& call) {
  return CheckGrants(permit, call.begin);
}

}  // namespace assent::coordinator
