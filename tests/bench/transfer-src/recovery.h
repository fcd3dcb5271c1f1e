// How fast agents end what was decided while they were away, beside a bare loop over the same
// branches on as many sessions.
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
  // Instead of the loop: what new transactions take that one client makes through the same agent.
  bool beside = false;
  bool lists = false;  // Instead of all that: MeasureLists.
};

struct Recovered {
  std::string database;
  // From the start of the agent's process until no branch is left; and of that, until it had ended
  // the first ones: it starts, lists them, and asks what was decided.
  std::chrono::duration<double> by_agent{};
  std::chrono::duration<double> until_first{};
  double rate = 0;  // Branches a second from then on.
  std::chrono::duration<double> by_hand{};
  double rate_by_hand = 0;
  // Medians of what a new transaction takes while the agent recovers, and afterwards.
  double beside_ms = 0;
  double usual_ms = 0;
  // The slowest of those beside it, and the time from the agent's start until the first of them
  // ended.
  double slowest_ms = 0;
  std::chrono::duration<double> first_new{};
};

// One round, on new databases.
Result<std::vector<Recovered>> MeasureRecovery(const RecoveryOptions& options);

// While all of them are in doubt and their agents run: the milliseconds that each page of
// `assentctl in-doubt list` takes, from the start of the command to its end.
Result<std::vector<double>> MeasureLists(const RecoveryOptions& options);

}  // namespace assent::bench
