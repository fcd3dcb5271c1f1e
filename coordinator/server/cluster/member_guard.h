// Whether the group can still decide when a member has left it.
#pragma once

#include <cstdint>
#include <optional>

#include "base/status.h"
#include "txlog/decision_log.h"

namespace assent::coordinator {

// Nothing: enough of the voters that are left answer. FAILED_PRECONDITION names those that don't.
std::optional<Status> WhyNotRemove(const txlog::GroupProgress& group, uint64_t member);

}  // namespace assent::coordinator
