// The state that a session copies from its server at login and never updates: the global variables,
// the account's global and database privileges and limits, and its default roles. A session is
// reused only while they are unchanged.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "adapters/common/session_reuse.h"
#include "adapters/mysql/connection/connection.h"

namespace assent::adapters::mysql {

// One for each session. Not thread-safe.
class LoginDefaults {
 public:
  // Right after connecting. `before` is the value of `last` from before the login.
  std::optional<SqlError> Learn(Connection& connection, LastDefaults& last,
                                const std::string& before);
  // Call before each branch, on a session without leftovers. Also false if the query fails. `keep`:
  // the session is likely to repeat the check before its next reset.
  bool StillHold(Connection& connection, bool keep);
  // A session also copies the character set of its database. Few statements use it, so it is
  // updated before the first of those in a branch.
  std::optional<SqlError> BeforeStatement(Connection& connection, const std::string& sql);

 private:
  std::optional<std::string> Read(Connection& connection) const;

  std::vector<std::string> queries_;
  std::optional<std::string> at_login_;  // Unset if they can't be read.
  bool confirmed_ = false;               // If not, the session serves one branch.
  bool used_ = false;
  bool database_refreshed_ = false;
};

// Whether the statement depends on the default character set of the session's database. Pure.
bool UsesDatabaseDefaults(const std::string& sql);

// A line of SHOW GRANTS without the password, which does not affect an open session. Pure.
std::string WithoutCredentials(std::string grant);

}  // namespace assent::adapters::mysql
