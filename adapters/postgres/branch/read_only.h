// The queries that decide whether a branch may vote read-only. Pure.
//
// A branch without a transaction id has changed nothing in this database. It may still hold locks
// that must last until the decision, or have effects that only COMMIT completes: cursors WITH HOLD,
// or work on another server through a foreign table. (NOTIFY and LISTEN are reported, see
// Connection::Reports, unless a setting suppresses that.)
//
// Listing a session's locks takes time for each lock of every session and prepared branch, and
// blocks all lock acquisition meanwhile. It is therefore done only if locks may have been taken
// indirectly: if the statements name a user-defined function or view. Operators, casts and row
// security policies are assumed to take none.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <string_view>

namespace assent::adapters::postgres {

// All words of `sql` that may be identifiers, as the server reads them: in lower case, or verbatim
// if double-quoted. Strings and comments are included, because they may contain SQL.
std::set<std::string> NamesIn(std::string_view sql);

// Statement text beyond this size need not be collected: kAskForLocks then runs anyway.
inline constexpr size_t kTextsMax = 64 << 10;

// Returns one row: whether the branch changed nothing, and whether it may hold more than a reader
// does, so that kAskForLocks must run. `statements` is the concatenated SQL of the branch.
std::string AskForChanges(const std::string& statements);
// Returns one row: whether the branch has no holdable cursor, and only the locks of a reader.
inline constexpr char kAskForLocks[] =
    "SELECT NOT EXISTS (SELECT FROM pg_catalog.pg_cursor() WHERE is_holdable)"
    " AND NOT EXISTS (SELECT FROM pg_catalog.pg_lock_status()"
    " WHERE pid = pg_catalog.pg_backend_pid() AND (locktype = 'advisory'"
    " OR locktype = 'relation' AND mode NOT IN ('AccessShareLock', 'SIReadLock')))";

}  // namespace assent::adapters::postgres
