// Finishes prepared branches, and determines the outcome of those that the server does not know.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "adapters/mysql/connection/connection.h"
#include "adapters/mysql/doctor/rights.h"
#include "adapters/mysql/finish/finish_memory.h"
#include "adapters/mysql/finish/server_watch.h"
#include "adapters/mysql/replication/identity.h"
#include "adapters/mysql/replication/primary.h"
#include "adapters/resource_manager.h"

namespace assent::adapters::mysql {

struct FinishRequest {
  Decision decision = Decision::kAbort;
  Gid gid;
  Evidence evidence;
  JournalState journal = JournalState::kNothing;
  std::string local_name{};  // Of a promoted branch. FinishBranch sets it.
  bool logged = false;       // The binary log already has this statement. FinishBranch sets it.
};

// The state of a finish session that these functions use.
struct FinishTools {
  Connection& connection;  // Of Purpose::kFinish.
  IdentityReader& identity;
  FinishMemory& memory;
  RightsReader& rights;
  ServerWatch& watch;
  const ConnectOptions& options;
};

// Sends XA COMMIT or XA ROLLBACK, never ONE PHASE, and classifies the result. It is sent only to a
// writable primary and, if branches stay attached to their sessions, only after the session has
// ended: until then the result is kTransient. With session_lost, the connection has been marked
// lost.
FinishAnswer FinishBranch(const FinishTools& tools, FinishRequest request);

// The same for several branches, whose statements are sent together. The results are in order.
std::vector<FinishAnswer> FinishBranches(const FinishTools& tools,
                                         std::vector<FinishRequest> requests);

// The same on the session that prepared the branch and still holds it. An inconclusive result is
// kTransient, and is left to a finish session.
FinishAnswer FinishOwn(Connection& connection, FinishMemory& memory, const FinishRequest& request);

// Rolls back a trial. If branches stay attached, its session must have ended (detached.h).
std::optional<SqlError> EndTrial(Connection& connection, const std::string& trial);

}  // namespace assent::adapters::mysql
