// Validates the requests of messages.h and encodes their replies.
#pragma once

#include "assent/v1/admin_service.pb.h"
#include "coordinator/server/recovery/messages.h"

namespace assent::coordinator {

Result<OrphansCall> FromProto(const v1::ListOrphansRequest&);
Result<ForgetCall> FromProto(const v1::ForgetRequest& request);
Result<EndCall> FromProto(const v1::EndTransactionRequest& request);
Result<InDoubtCall> FromProto(const v1::ListInDoubtRequest& request);
Result<ResolveCall> FromProto(const v1::ResolveRequest& request);
void Fill(const InDoubtAnswer& from, v1::ListInDoubtReply* to);
void Fill(const OrphansAnswer& from, v1::ListOrphansReply* to);
void Fill(const ResolveAnswer& from, v1::ResolveReply* to);

}  // namespace assent::coordinator
