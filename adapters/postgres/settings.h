// The settings of a new session, and the statements that reset one. Pure.
#pragma once

#include <string>
#include <vector>

#include "adapters/resource_manager.h"

namespace assent::adapters::postgres {

enum class Purpose { kWork, kFinish };

// The libpq connection string. It sets nothing that a pooler would refuse or silently ignore.
std::string ConnectionText(const ConnectOptions& options, Purpose purpose);

// The settings that this adapter needs, as statements for a session that has its defaults.
std::string SettingsText(const ConnectOptions& options, Purpose purpose);

// Resets a session after StepsToPrepare and PREPARE TRANSACTION, like DISCARD ALL, which would need
// its own round trip. PREPARE refuses temporary tables, held cursors and LISTEN, so there are none.
// The first columns of the last step are: whether the branch has prepared statements, which need
// DEALLOCATE ALL; the end of the WAL, which follows the branch; kSynchronous; whether PL/pgSQL is
// loaded; and default_transaction_read_only. With `no_position`, for a server that reports no WAL
// position, that column is NULL.
std::vector<std::string> ForgetSteps(const ConnectOptions& options, bool no_position);
// The reset after any end of a branch, with DEALLOCATE ALL. No temporary table can be left: a
// branch that makes one has a transaction id, and so is prepared or rolled back.
std::string ForgetText(const ConnectOptions& options, bool no_position);

}  // namespace assent::adapters::postgres
