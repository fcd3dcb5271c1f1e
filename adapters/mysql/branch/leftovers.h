// Detects the state that a branch leaves in its session, and its writes to non-transactional
// tables.
//
// The server reports changes to settings, the default database, temporary tables and the like
// (session_track_state_change), but not to user variables that are set within an expression, the
// role, or LAST_INSERT_ID. One query checks those. It is sent when a branch ends, and its result is
// read when the next begins, so no caller waits for it.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "adapters/mysql/connection/connection.h"

namespace assent::adapters::mysql {

class Leftovers {
 public:
  // Call right after connecting. Applies the session's settings, and determines which state this
  // server reports.
  std::optional<SqlError> Learn(Connection& connection);

  // Call for each statement: the server does not report some changes.
  void NoteStatement(const std::string& sql);
  // Call after changing a setting that the adapter restores itself, and that so needs no reset.
  void NoteOwnChange(Connection& connection) const;
  // For MariaDB, which reports SET STATEMENT as a change. Returns a statement that stops the
  // tracking until AfterBranch, or nothing if there is none. Earlier changes are still reported.
  // The application's statements must not follow it.
  std::optional<std::string> PauseTracking();
  // Call right after a branch. Releases named locks, clears LAST_INSERT_ID, and queries the rest.
  void AfterBranch(Connection& connection);
  // Call before the next branch. Resets the session unless it is clean, and sets *renewed if it
  // did. After an error the session must be replaced.
  std::optional<SqlError> BeforeBranch(Connection& connection, bool* renewed);

 private:
  std::string settings_;
  std::string query_;       // Empty if the server does not support the query for this user.
  std::vector<Row> clean_;  // Its result in a new session.
  std::optional<std::string> role_;  // CURRENT_ROLE() at login.
  bool used_ = false;
  bool changed_ = false;
  bool paused_ = false;
};

// Runs an empty rollback to a savepoint, so that the server warns of non-transactional writes.
std::optional<SqlError> RollBackNothing(Connection& connection);

// Call right after a rollback. Names the non-transactional tables, with their engines, that the
// statement `sql`, which ran for `took`, has written to. Returns nullopt if it wrote to none,
// although the server reported that it might.
std::variant<std::optional<std::string>, SqlError> NontransactionalWrites(
    Connection& connection, const std::string& sql, std::chrono::seconds took);

}  // namespace assent::adapters::mysql
