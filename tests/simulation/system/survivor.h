// An offline backup of a simulated node: the real log recovery and coordinator::ProveState.
#pragma once

#include <optional>

#include "tests/simulation/system/sim_node.h"
#include "txlog/storage/log_store.h"

namespace assent::simulation {

// The node must be down. Nothing: it has received no state from a leader.
std::optional<coordinator::DecisionTable::State> ReadSurvivor(
    World& world, txlog::Disk& disk, const txlog::LogStoreOptions& options);

}  // namespace assent::simulation
