// MariaDB and MySQL forget a prepared branch without changes when they restart, and its absence
// can't be told from a manual rollback. An anchor is a row in assent_names that makes a branch
// survive. It is deleted like the other committed rows of that table.
#pragma once

#include <string>

#include "adapters/common/kinds.h"

namespace assent::adapters {

// Inserts the anchor. Run it inside the branch.
std::string AnchorSql(const Gid& gid, const std::string& database);

// The value of Kind::add_anchor. A session that can't insert the row at once prepares without it.
void AnchorOnMariadb(const std::string& sql, BranchStatements* to);

}  // namespace assent::adapters
