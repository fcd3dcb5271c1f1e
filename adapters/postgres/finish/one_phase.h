// Reads the outcomes of one-phase commits (docs/internals/protocols.md 5.6).
#pragma once

#include "adapters/postgres/connection/connection.h"
#include "adapters/resource_manager.h"

namespace assent::adapters::postgres {

// ResourceManager::Inspect with InspectRequest::one_phase.
Result<std::vector<branch::Inspection>> ReadOnePhaseOutcomes(Connection& connection,
                                                             const InspectRequest& request);

}  // namespace assent::adapters::postgres
