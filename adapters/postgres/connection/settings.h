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

// An expression for the login of a work session. It makes the server end a running statement when
// the connection is lost, and returns whether it has changed that setting.
std::string EnableConnectionCheckSql();

// Properties that a session reads at login. A reloaded configuration retires the session.
struct LoginFacts {
  bool has_position = false;      // The server reports WAL positions.
  bool connection_check = false;  // The result of EnableConnectionCheckSql.
};

// Resets a session after StepsToPrepare and PREPARE TRANSACTION, like DISCARD ALL, which would need
// its own round trip. PREPARE refuses temporary tables, held cursors and LISTEN, so there are none.
// The first columns of the last step are: whether the branch has prepared statements, which need
// DEALLOCATE ALL; the end of the WAL, which follows the branch; kSynchronous; whether PL/pgSQL is
// loaded; and default_transaction_read_only. The position is NULL if the server reports none.
std::vector<std::string> ResetSteps(const ConnectOptions& options, LoginFacts login);
// The reset after any end of a branch, with DEALLOCATE ALL. No temporary table can be left: a
// branch that makes one has a transaction id, and so is prepared or rolled back.
std::string ResetText(const ConnectOptions& options, LoginFacts login);

}  // namespace assent::adapters::postgres
