// Converts between the types of the adapters and those of the cores.
#pragma once

#include <string_view>

#include "adapters/resource_manager.h"
#include "participant-agent/core/branch_events.h"

namespace assent::agent {

Refusal FromAdapter(const adapters::WorkError& error);
// The result of applying a decision, as named in assent.v1.
std::string_view StateName(BranchState state);

}  // namespace assent::agent
