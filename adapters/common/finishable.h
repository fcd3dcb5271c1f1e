// PostgreSQL finishes a prepared transaction only in its database, and only for members of the role
// that prepared it. The application's session checks both directly before PREPARE, so that the
// check covers SET ROLE, a recent REVOKE, and clients of every version. A session that an agent has
// verified checks only the role.
#pragma once

#include <string>

#include "adapters/common/kinds.h"

namespace assent::adapters {

// See Kind::require_finishable.
void RequireFinishableOnPostgres(const FinishingAgent& agent, BranchStatements* to);

// The condition that `member` may SET ROLE to `role`. Both are SQL expressions.
std::string MaySetRoleSql(const std::string& member, const std::string& role);

}  // namespace assent::adapters
