// A snapshot of the committed data, for queries. See adapters/resource_manager.h.
#pragma once

#include <memory>
#include <optional>
#include <variant>

#include "adapters/postgres/connection/connection.h"
#include "adapters/resource_manager.h"

namespace assent::adapters::postgres {

// `options` supply the timeouts.
std::variant<std::unique_ptr<Snapshot>, WorkError> TakeSnapshot(const ConnectOptions& options,
                                                                bool of_primary);

// TRUNCATE and table rewrites hide rows from older snapshots, and queries use the current catalog.
// Returns a serialization failure if the transaction has read a table that was replaced in such a
// way since its snapshot. Call it after the read, whose locks prevent further changes.
std::optional<Failure> CheckTablesUnchanged(Connection& connection);

}  // namespace assent::adapters::postgres
