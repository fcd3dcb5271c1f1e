// Whether this user may see and kill the sessions of other users. If a prepared branch stays
// attached to its session, an agent without these privileges must wait until that session has
// ended.
#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "adapters/mysql/connection/connection.h"

namespace assent::adapters::mysql {

// One for each connection. It reads once, because a connection keeps the global privileges of its
// login: a GRANT affects only later connections. Not thread-safe.
class RightsReader {
 public:
  // The missing privileges in GRANT syntax ("PROCESS, CONNECTION ADMIN"); empty if there are none.
  std::variant<std::string, SqlError> Missing(Connection& connection);
  // Whether the process list is complete. False until Missing has succeeded.
  bool sees_all_sessions() const { return sees_all_sessions_; }

 private:
  bool sees_all_sessions_ = false;
  std::optional<std::string> missing_;
};

// Whether rows of SHOW GRANTS allow KILL of other users' sessions. Pure.
bool AllowsKill(const std::vector<std::string>& grants);

// "GRANT PROCESS ON *.* TO <user>, and ...", for display.
std::string RightsRemedy(const std::string& missing, const std::string& user);

}  // namespace assent::adapters::mysql
