// Which work of a session gets a routine (routine.h): work that keeps coming, since a routine takes
// an exchange for each statement to make, and room among the server's prepared statements.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "adapters/mysql/connection.h"
#include "adapters/mysql/routine.h"
#include "adapters/mysql/statement_cache.h"

namespace assent::adapters::mysql {

// Of one connection, and not to outlive it. Not thread-safe.
class Routines {
 public:
  // Work gets its routine when it has gone well so often step by step.
  static constexpr int kTimes = 2;
  static constexpr size_t kStatementsMax = 8;
  // Prepared statements of all routines. They are taken from those of the StatementCache.
  static constexpr size_t kPreparedMax = StatementCache::kCountMax / 2;
  // A routine gives way to another once it has not been used for so many branches.
  static constexpr uint64_t kStale = 200;

  // The routine for this work, with so many verbs behind the statements. Null: it has none.
  Routine* For(Connection& connection, const std::vector<Statement>& statements,
               const std::vector<Binding>& bindings, size_t verbs);
  // The next statement of the work that was asked for last has gone well by itself.
  void StepWentWell();
  // That work is to be done step by step, until the session is made as new.
  void RuleOut(Connection& connection);
  // What is done from now on is no longer that work.
  void WorkOver();
  // The session was made as new, and the server has none of them.
  void Forget(Connection& connection);

 private:
  struct Made {
    std::unique_ptr<Routine> routine;
    uint64_t used = 0;  // When, by `asked_`.
  };

  size_t Prepared() const;
  bool MakeRoom(Connection& connection, size_t wanted);

  // Both by the texts and types of the work.
  std::unordered_map<std::string, Made> made_;
  std::unordered_map<std::string, int> times_;  // That it went well; -1: it is ruled out.
  std::string last_;
  size_t steps_left_ = 0;  // Of `last_`.
  uint64_t asked_ = 0;
};

}  // namespace assent::adapters::mysql
