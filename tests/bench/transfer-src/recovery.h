// Measures how fast agents finish transactions that were decided while they were down, against a
// bare loop over the same branches on the same number of sessions.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "base/status.h"

namespace assent::bench {

struct RecoveryOptions {
  int transactions = 10'000;  // Each has a branch in PostgreSQL and one in MariaDB.
  int sessions = 4;           // Of an agent, and of the bare loop.
  int rounds = 3;
  // Instead of the loop, measure the latency of one client's new transactions through the agent.
  bool beside = false;
  bool lists = false;  // Run only MeasureLists.
};

struct Recovered {
  std::string database;
  // The time from the agent's start until no branch is left, and until the first branches are
  // finished. The latter covers startup, listing the branches and querying their outcomes.
  std::chrono::duration<double> by_agent{};
  std::chrono::duration<double> until_first{};
  double rate = 0;  // Branches per second after until_first.
  std::chrono::duration<double> by_hand{};
  double rate_by_hand = 0;
  // The median latency of new transactions during recovery, and afterwards.
  double beside_ms = 0;
  double usual_ms = 0;
  // The highest latency during recovery, and the time from the agent's start until the first new
  // transaction ended.
  double slowest_ms = 0;
  std::chrono::duration<double> first_new{};
};

// One round, on new databases.
Result<std::vector<Recovered>> MeasureRecovery(const RecoveryOptions& options);

// Returns the run time of `assentctl in-doubt list` for each page, in milliseconds, while all
// transactions are in doubt and their agents are running.
Result<std::vector<double>> MeasureLists(const RecoveryOptions& options);

}  // namespace assent::bench
