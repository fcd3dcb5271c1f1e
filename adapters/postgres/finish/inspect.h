// Inspects prepared branches on PostgreSQL for an operator: their outcomes, their locks and the
// sessions that wait for them.
#pragma once

#include <string>
#include <vector>

#include "adapters/postgres/connection/connection.h"
#include "adapters/postgres/replication/vote_positions.h"
#include "adapters/resource_manager.h"

namespace assent::adapters::postgres {

// See ResourceManager::Inspect.
Result<std::vector<branch::Inspection>> Inspect(Connection& connection,
                                                const ConnectOptions& options,
                                                VotePositions& positions,
                                                const InspectRequest& request);

// ---- The wait graph. Pure -----------------------------------------------------------------------

struct BranchLock {
  size_t branch = 0;   // Index among the inspected branches.
  std::string object;  // The locked object, as pg_locks names it.
  std::string mode;
};
struct Waiter {
  int pid = 0;
  std::string object;  // The object that it waits for.
  std::string mode;
  std::vector<int> blockers;  // From pg_blocking_pids(): 0 stands for any prepared branch.
};
// For each branch, the indexes of the waiters that can't proceed until it ends: those that its
// locks block, directly or through other waiters.
std::vector<std::vector<size_t>> WaitersOf(size_t branches, const std::vector<BranchLock>& locks,
                                           const std::vector<Waiter>& waiters);

}  // namespace assent::adapters::postgres
