// Gives a coordinator the idempotency keys of a busy hour, without waiting for that hour.
#pragma once

#include "tests/support/cluster/assent_processes.h"

namespace assent::bench {

// Restores the stopped node from a generated backup, whose keys are spread over 60 ticks.
Status RestoreWithKeys(test_support::AssentdProcess& node, const std::string& cluster,
                       uint64_t keys);

}  // namespace assent::bench
