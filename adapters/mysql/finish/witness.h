// The witness of a branch is a row that the branch itself writes (ConnectOptions::witness). It
// exists if and only if the branch has committed, regardless of the session that finished it.
// Neither MySQL nor MariaDB records that outcome otherwise.
#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "adapters/mysql/connection/connection.h"
#include "adapters/resource_manager.h"

namespace assent::adapters::mysql {

inline constexpr char kWitnessTable[] = "assent_witness";

// Run this inside the branch, as its last statement.
std::string WriteWitness(const std::string& database, const Gid& gid);

enum class Ending {
  kUnknown,
  kCommitted,
  kRolledBack,
  // The row is locked, so the branch still exists: MariaDB can drop a branch from its listing, and
  // lists it again after a restart (detached.h).
  kNotYet,
};
// The outcome of a branch that the server does not list. An existing row always proves the commit.
// A missing row proves the rollback only if the vote's evidence says that it was `written`. Does
// not wait for locks.
std::variant<Ending, SqlError> AskWitness(Connection& connection, const ConnectOptions& options,
                                          const Gid& gid, bool written);
// Whether the row exists. That proves the commit on any server, because the row is replicated in
// the same transaction as the branch's data.
bool ShowsCommit(const std::variant<Ending, SqlError>& asked);

// Creates the table if this user may, and reports that in `made`. Returns nullopt if its rows can
// be written, read and deleted.
std::optional<Finding> PrepareWitnesses(Connection& connection, const ConnectOptions& options,
                                        bool* made = nullptr);
// The same for an operator; also handles a server that is not the primary. Errors: UNAVAILABLE.
Result<checkup::Check> InitWitnesses(Connection& connection, const ConnectOptions& options);

std::optional<SqlError> DeleteWitnesses(Connection& connection, const std::string& database,
                                        const std::vector<Gid>& gids);

// Scans the table repeatedly, in batches. Not thread-safe.
class WitnessReader {
 public:
  // Committed rows that are at least a minute old, of any cluster and resource. Most rows are
  // deleted much earlier, and need no attention.
  std::variant<std::vector<Gid>, SqlError> Next(Connection& connection,
                                                const std::string& database);
  // The scan is complete; Next restarts it.
  bool AtEnd() const { return after_.empty(); }

 private:
  std::string after_;  // The last gid read.
};

}  // namespace assent::adapters::mysql
