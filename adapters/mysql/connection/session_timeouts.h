// The timeouts of a work session, which are sent only when they change.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "adapters/mysql/connection/connection.h"

namespace assent::adapters::mysql {

inline constexpr std::chrono::seconds kSessionIdleTimeout{12};

// Assignments with which the server ends a session, and frees its locks, when the agent has neither
// sent nor read anything for `limit`.
std::string IdleTimeoutAssignments(const ServerFacts& facts,
                                   std::chrono::seconds limit = kSessionIdleTimeout);

// Valid until the session is reset. Not thread-safe.
class SessionTimeouts {
 public:
  // A statement_timeout of zero leaves the session's setting unchanged.
  std::optional<SqlError> Apply(Connection& connection, const StartOptions& options,
                                std::chrono::milliseconds statement_timeout);
  // MariaDB would apply the statement timeout to XA PREPARE and XA COMMIT too.
  std::optional<SqlError> LiftForPrepare(Connection& connection);
  // No heartbeat can be sent while a result waits for a slow reader. Lasts until the next Apply.
  std::optional<SqlError> LiftForStream(Connection& connection);

 private:
  std::string locks_;  // The assignments in force; empty: the values of the login.
  bool statement_timeout_set_ = false;
  std::optional<std::chrono::steady_clock::time_point> deadline_;  // Of the branch.
  bool idle_timeout_lifted_ = false;
};

}  // namespace assent::adapters::mysql
