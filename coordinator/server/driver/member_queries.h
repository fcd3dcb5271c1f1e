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

}  // namespace assent::coordinator
