// Validates the requests of messages.h and encodes their replies.
#pragma once

#include "assent/v1/admin_service.pb.h"
#include "coordinator/server/cluster/messages.h"

namespace assent::coordinator {

Result<MembersCall> FromProto(const v1::ListMembersRequest&);
Result<ChangeCall> FromProto(const v1::AddMemberRequest& request);
Result<ChangeCall> FromProto(const v1::PromoteMemberRequest& request);
Result<ChangeCall> FromProto(const v1::RemoveMemberRequest& request);
Result<TransferCall> FromProto(const v1::TransferLeadershipRequest& request);
Result<SetGroupsCall> FromProto(const v1::SetGroupsRequest& request);
void Fill(const txlog::GroupProgress& from, v1::ListMembersReply* to);

}  // namespace assent::coordinator
