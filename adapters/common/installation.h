// The SQL that installs Assent's tables and roles in one database. It can be repeated, and removes
// nothing. `kind` is a Kind::name.
#pragma once

#include <string>
#include <string_view>

#include "base/status.h"

namespace assent::adapters {

// The names need no quotes.
struct InstallationRoles {
  std::string agent;
  std::string app;
  std::string publisher;
};

// INVALID_ARGUMENT: the database does not allow these names.
Result<InstallationRoles> RolesWithPrefix(std::string_view kind, const std::string& prefix);

std::string TablesAndRolesScript(std::string_view kind, const InstallationRoles& roles);
// The agent's privileges beyond the database. Empty if it needs none.
std::string ServerPrivilegesScript(std::string_view kind, const InstallationRoles& roles);

}  // namespace assent::adapters
