// The statement with which a serializable branch registers at its database's OrderGuard
// (docs/internals/isolation.md). Agents and applications send the same text.
#pragma once

#include <string>
#include <string_view>

#include "adapters/common/kinds.h"

namespace assent::adapters {

// A NOT NULL column, whose name is in the error if there is no guard. That error is transient.
inline constexpr std::string_view kGuardMissing = "assent_guard_missing";

// PostgreSQL. A guard is a prepared transaction with the id PREFIX RUN ":" KEY. It has two advisory
// locks (CLASS, KEY): its agent holds the first while branches may register, and they hold the
// second.
inline constexpr std::string_view kGuardPrefix = "assent-guard:";
inline constexpr std::string_view kGuardOpenClass = "1095978545";
inline constexpr std::string_view kGuardUsedClass = "1095978546";
inline constexpr std::string_view kPostgresOrderTable = "assent_guard.commit_order";
const std::string& PostgresOrderSql();
void OrderOnPostgres(const Gid& gid, BranchStatements* to);

// MariaDB and MySQL. The guard is a user-level lock, and the table is in the default database.
inline constexpr std::string_view kInnodbGuardLock = "CONCAT('assent:', SHA2(DATABASE(), 224))";
inline constexpr std::string_view kInnodbOrderTable = "assent_commit_order";
// Precedes the first read. Otherwise ROLLBACK TO an earlier savepoint would free all locks, and
// MariaDB's lock tables would show the reader without a transaction id.
std::string InnodbOrderSql(const Gid& gid);
void OrderOnInnodb(const Gid& gid, BranchStatements* to);

// Whether the adapter refuses a serializable branch to a caller with only a read grant.
inline bool OrderNeedsWriteGrant(const Kind& kind) { return kind.order_commit == OrderOnInnodb; }

}  // namespace assent::adapters
