// A snapshot of the committed data, for queries. See adapters/resource_manager.h.
#pragma once

#include <memory>
#include <variant>

#include "adapters/resource_manager.h"

namespace assent::adapters::mysql {

// `options` supply the timeouts.
std::variant<std::unique_ptr<Snapshot>, WorkError> TakeSnapshot(const ConnectOptions& options,
                                                                bool of_primary);

}  // namespace assent::adapters::mysql
