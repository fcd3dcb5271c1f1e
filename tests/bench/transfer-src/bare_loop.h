// What recovery is compared with: branches that were prepared by hand in databases of their own,
// and a loop that commits them.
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
  // Takes the databases of `house` and stops the rest of it. `preparers`: how many threads call
  // Prepare; `sessions`: how many commit.
  static Result<std::unique_ptr<BareLoop>> Make(House house, int preparers, int sessions);

  // A branch with this statement in each database, named by `number`: 0, 1, 2 and so on.
  Status Prepare(int thread, int number, const std::string& statement);
  // Commits the branches from `first` to before `end` in one database, and answers how long it
  // took.
  Result<std::chrono::duration<double>> Commit(bool in_postgres, int first, int end);
  std::vector<pid_t> servers() const;

  explicit BareLoop(House house) : house_(std::move(house)) {}

 private:
  House house_;
  std::vector<std::unique_ptr<Postgres>> postgres_;
  std::vector<std::unique_ptr<Mariadb>> mariadb_;  // One for each session that commits.
};

}  // namespace assent::bench
