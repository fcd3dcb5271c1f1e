// Runs a whole branch in one round trip to MariaDB: XA START, statements that change rows, and the
// statements that prepare the branch. They form a compound statement, which stays prepared on the
// server and stops at the first error.
//
// The application's statements are not part of its text. Each is prepared under its own name and
// run with EXECUTE: when a table, view or trigger changes, MariaDB parses a prepared statement
// again, but not the parts of a compound statement (MDEV-5816).
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapters/mysql/connection/connection.h"

namespace assent::adapters::mysql {

class Binding;

// How far a routine has run.
struct Progress {
  bool began = false;
  std::vector<uint64_t> rows_affected;  // For each successful statement.
  // The error of the next step. If the server did not report its progress, the error is attributed
  // to the first statement. That happens after a cancel or a lost connection, when the whole branch
  // may have run and been prepared; and after an error with a warning's SQLSTATE, which no handler
  // can distinguish from a warning.
  std::optional<SqlError> error;
};

// Belongs to one connection, and must not outlive it. Not thread-safe.
class Routine {
 public:
  // Creates a routine for these statements, with any values, followed by `verbs` internal
  // statements. `number` must be unique among routines. Returns null if the server
  // - refuses it: it is too old, is out of prepared statements, or parses SQL in Oracle mode,
  // - has a statement timeout, which would apply to all statements together, or
  // - keeps a general log or an audit log, which would not show the statements.
  static std::unique_ptr<Routine> Make(Connection& connection, uint64_t number,
                                       const std::vector<Statement>& statements,
                                       const std::vector<Binding>& bindings, size_t verbs);

  // `bindings`: one for each statement. `verbs`: XA START, then those that follow the statements.
  Progress Run(Connection& connection, std::vector<Binding>& bindings,
               const std::vector<Value>& verbs);
  // Deallocates its prepared statements.
  void Drop(Connection& connection);
  // The number of its prepared statements.
  size_t size() const { return names_.size() + 1; }

 private:
  std::vector<std::string> names_;
  PreparedStatement compound_;
};

}  // namespace assent::adapters::mysql
