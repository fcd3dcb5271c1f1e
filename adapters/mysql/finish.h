// Ending a prepared branch, and what it means when the server does not know it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "adapters/mysql/connection.h"
#include "adapters/mysql/finish_memory.h"
#include "adapters/mysql/identity.h"
#include "adapters/mysql/primary.h"
#include "adapters/mysql/rights.h"
#include "adapters/mysql/server_watch.h"
#include "adapters/resource_manager.h"

namespace assent::adapters::mysql {

struct FinishRequest {
  Decision decision = Decision::kAbort;
  Gid gid;
  Evidence evidence;
  JournalWord journal = JournalWord::kNothing;
  std::string local_name{};  // Of a promoted branch. FinishBranch sets it.
};

// What a finish session finishes with.
struct FinishTools {
  Connection& connection;  // Of Purpose::kFinish.
  IdentityReader& identity;
  FinishMemory& memory;
  RightsReader& rights;
  ServerWatch& watch;
  const ConnectOptions& options;
};

// Sends XA COMMIT or XA ROLLBACK, never ONE PHASE, and classifies the answer. Sent only on a
// writable primary and, where a branch stays tied to its session, only after that is gone: the
// answer is kTransient until then. An answer with session_lost has marked the connection lost.
FinishAnswer FinishBranch(const FinishTools& tools, FinishRequest request);

// The same for several, whose verbs travel together. The answers in order.
std::vector<FinishAnswer> FinishBranches(const FinishTools& tools,
                                         std::vector<FinishRequest> requests);

// The same on the session that prepared the branch and still holds it. Whatever this can't settle
// is kTransient, for a finish session to find out.
FinishAnswer FinishOwn(Connection& connection, FinishMemory& memory, const FinishRequest& request);

// Rolls a trial back, whose session must be gone where that matters (detached.h).
std::optional<SqlError> EndTrial(Connection& connection, const std::string& trial);

}  // namespace assent::adapters::mysql
