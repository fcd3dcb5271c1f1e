#include "adapters/postgres/sql/owner.h"

#include "adapters/common/finishable.h"

namespace assent::adapters::postgres {

std::string MayBecome(const std::string& role) {
  return "coalesce(" + MaySetRoleSql("session_user", role) + ", false)";
}

std::string GrantNeeded(const std::string& role) {
  // Unlike format('%I'), this returns NULL for a NULL role, as in the row of an empty listing.
  return "'GRANT ' || quote_ident(" + role + ") || ' TO ' || quote_ident(session_user)";
}

}  // namespace assent::adapters::postgres
