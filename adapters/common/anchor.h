// An anchor is the row that a branch on MariaDB or MySQL inserts into assent_names. It
// - proves the commit on any server that has it (docs/internals/history.md);
// - names the session of an unfinished branch (docs/internals/sessions.md);
// - makes a prepared branch without changes survive a restart. Otherwise its absence can't be told
//   from a manual rollback.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "adapters/common/kinds.h"

namespace assent::adapters {

// Inserts an anchor that has only the gid. Run it inside the branch.
std::string AnchorSql(const Gid& gid, const std::string& database);

// These let MariaDB continue without the row if it can't insert it at once. The first is for a
// compound statement, and the second for EXECUTE IMMEDIATE.
std::string OptionalBlock(const std::string& anchor_sql);
std::string OptionalStatement(const std::string& anchor_sql);

// The value of Kind::add_anchor. A session that can't insert the row at once prepares without it.
void AnchorOnMariadb(const std::string& sql, BranchStatements* to);

// Stored as "GID RUN SESSION", and then the local name if the branch is promoted.
struct SessionAnchor {
  Gid gid;
  std::string run{};  // As in history::Stamp. `session` has a meaning only there.
  uint64_t session = 0;
  std::string local_name{};
};
std::optional<SessionAnchor> ParseSessionAnchor(const std::string& text);

// The value of Kind::add_session_anchor. The server fills in `session`.
void AnchorSessionOnMariadb(const SessionAnchor& anchor, const std::string& database,
                            BranchStatements* to);

}  // namespace assent::adapters
