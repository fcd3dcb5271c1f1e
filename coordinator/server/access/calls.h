// Validates and encodes the calls of the access policy.
#pragma once

#include "assent/v1/admin_service.pb.h"
#include "coordinator/server/access/messages.h"

namespace assent::coordinator {

Result<PolicyCall> FromProto(const v1::GetPolicyRequest& request);
Result<ApplyPolicyCall> FromProto(const v1::ApplyPolicyRequest& request);
void Fill(const PolicyAnswer& from, v1::GetPolicyReply* to);
void Fill(const ApplyPolicyAnswer& from, v1::ApplyPolicyReply* to);

}  // namespace assent::coordinator
