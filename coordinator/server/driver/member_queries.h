// Blocking questions about the members of a group, for threads other than the drivers'.
#pragma once

#include <functional>
#include <optional>

#include "assent/v1/admin_service.pb.h"
#include "coordinator/server/config/node_dialer.h"
#include "coordinator/server/driver/driver.h"

namespace assent::coordinator {

using MemberDialer = std::function<Result<DialNode>()>;

// nullopt unless the complete list arrives in time.
std::optional<txlog::GroupProgress> MembersOfGroup(Driver& driver);

// The member's own view of group 0.
Result<v1::GetStatusReply> StatusOfMember(const MemberDialer& dialer, const txlog::Member& member);
Result<v1::GetStatusReply> StatusOfMember(const std::shared_ptr<grpc::Channel>& channel,
                                          const txlog::Member& member, uint32_t group);

// This node's own view, which may be incomplete. Nullopt if the driver does not answer.
std::optional<txlog::GroupProgress> ProgressOfGroup(Driver& driver);
std::optional<StatusAnswer> StatusOfGroup(Driver& driver);

}  // namespace assent::coordinator
