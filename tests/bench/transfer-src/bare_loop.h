// The baseline for recovery: branches prepared directly in separate databases, and a loop that
// commits them.
#pragma once

#include <chrono>
#include <memory>
#include <vector>

#include "base/status.h"
#include "tests/bench/transfer-src/house.h"
#include "tests/bench/workers/sessions.h"

namespace assent::bench {

class BareLoop {
 public:
  // Takes over the databases of `house` and stops its other processes. `preparers`: the number of
  // threads that call Prepare; `sessions`: the number that commit.
  static Result<std::unique_ptr<BareLoop>> Make(House house, int preparers, int sessions);

  // Prepares a branch with this statement in each database, named by `number`: 0, 1, 2 and so on.
  Status Prepare(int thread, int number, const std::string& statement);
  // Commits the branches [first, end) in one database, and returns the elapsed time.
  Result<std::chrono::duration<double>> Commit(bool in_postgres, int first, int end);
  std::vector<pid_t> servers() const;

  explicit BareLoop(House house) : house_(std::move(house)) {}

 private:
  House house_;
  std::vector<std::unique_ptr<Postgres>> postgres_;
  std::vector<std::unique_ptr<Mariadb>> mariadb_;  // One for each session that commits.
};

}  // namespace assent::bench
