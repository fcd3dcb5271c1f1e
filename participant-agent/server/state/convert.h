// Converts between the types of the adapters and those of the cores.
#pragma once

#include <string_view>

#include "adapters/resource_manager.h"
#include "participant-agent/core/branch_events.h"

namespace assent::agent {

Refusal FromAdapter(const adapters::WorkError& error);
// As assent.v1 calls what became of a decision.
std::string_view StateName(BranchState state);

}  // namespace assent::agent
