// Checks that the group keeps a quorum after a member is removed.
#pragma once

#include <cstdint>
#include <optional>

#include "base/status.h"
#include "txlog/decision_log.h"

namespace assent::coordinator {

// FAILED_PRECONDITION, naming the unreachable voters, if too few reachable ones would remain.
std::optional<Status> WhyNotRemove(const txlog::GroupProgress& group, uint64_t member);

}  // namespace assent::coordinator
