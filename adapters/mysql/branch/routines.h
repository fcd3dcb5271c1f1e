// Decides which work of a session gets a routine (routine.h). Only recurring work does, because a
// routine costs a round trip per statement to create, and counts toward the server's limit of
// prepared statements.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "adapters/mysql/branch/routine.h"
#include "adapters/mysql/connection/connection.h"
#include "adapters/mysql/connection/statement_cache.h"

namespace assent::adapters::mysql {

// Belongs to one connection, and must not outlive it. Not thread-safe.
class Routines {
 public:
  // Work gets a routine after it has succeeded this many times statement by statement.
  static constexpr int kTimes = 2;
  static constexpr size_t kStatementsMax = 8;
  // The limit on prepared statements of all routines. They reduce the StatementCache's capacity.
  static constexpr size_t kPreparedMax = StatementCache::kCountMax / 2;
  // A routine can be evicted once it has been unused for this many branches.
  static constexpr uint64_t kStale = 200;

  // The routine for these statements followed by `verbs` internal ones; null if there is none.
  Routine* For(Connection& connection, const std::vector<Statement>& statements,
               const std::vector<Binding>& bindings, size_t verbs);
  // Notes that the next statement of the work last passed to For has succeeded on its own.
  void NoteStepSucceeded();
  // Makes that work run statement by statement, until the session is reset or `times_` reaches its
  // size limit and is cleared.
  void RuleOut(Connection& connection);
  // Later statements are no longer part of that work.
  void WorkOver();
  // The session was reset, which deallocated all routines on the server.
  void Forget(Connection& connection);

 private:
  struct CachedRoutine {
    std::unique_ptr<Routine> routine;
    uint64_t used = 0;  // The value of `asked_` at its last use.
  };

  size_t Prepared() const;
  bool MakeRoom(Connection& connection, size_t wanted);

  // Both are keyed by the work's SQL and parameter types.
  std::unordered_map<std::string, CachedRoutine> made_;
  std::unordered_map<std::string, int> times_;  // Successful runs; -1 if ruled out.
  std::string last_;
  size_t steps_left_ = 0;  // Of `last_`.
  uint64_t asked_ = 0;
};

}  // namespace assent::adapters::mysql
