// The rows that prove commits on a server without WAL positions (docs/internals/history.md).
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "adapters/postgres/connection/connection.h"
#include "base/status.h"

namespace assent::adapters::postgres {

// Begins each of the agent's changes in the schema assent_history.
inline constexpr char kHistorySettings[] =
    "SET TRANSACTION ISOLATION LEVEL READ COMMITTED; SET LOCAL lock_timeout = '1s'; ";

// Whether every role can insert its row, and this user can read and delete the rows. With
// `may_create`, it first creates a missing table.
bool PrepareCommitRows(Connection& connection, bool may_create);

// The substitute timeline and the xid of each row that has one of `xids`, separated by commas.
// Empty if the table is missing or unreadable.
using CommitRows = std::set<std::pair<uint32_t, uint64_t>>;
Result<CommitRows> ReadCommitRows(Connection& connection, const std::string& xids);

// Call it after a mark was written. A row that is deleted too early only leaves a commit unproven.
void DeleteOldCommitRows(Connection& connection);

}  // namespace assent::adapters::postgres
