// The SQL that installs Assent's tables and roles in one database. Pure.
#pragma once

#include <string>

#include "base/status.h"

namespace assent::ctl {

struct Installation {
  std::string kind;   // An adapters::Kind::name.
  std::string roles;  // The prefix of their names.
  bool outbox = false;
  bool inbox = false;
  bool server_privileges = true;  // Those beyond the database, on MariaDB and MySQL.
};

// The script can be repeated, and removes nothing. INVALID_ARGUMENT: `roles` is not usable.
Result<std::string> InstallationScript(const Installation& installation);

}  // namespace assent::ctl
