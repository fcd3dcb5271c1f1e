// Inspects prepared branches on MySQL and MariaDB for an operator: their outcomes, their locks and
// the sessions that wait for them.
//
// InnoDB lists transactions without their xid. One with an open session is found by the session's
// id. Those without a session can't be told apart, and are shown together (Inspection::among).
// Never run SHOW ENGINE INNODB STATUS: see detached.h.
#pragma once

#include <vector>

#include "adapters/mysql/connection/connection.h"
#include "adapters/mysql/finish/finish_memory.h"
#include "adapters/resource_manager.h"

namespace assent::adapters::mysql {

// See ResourceManager::Inspect. On a connection of Purpose::kFinish.
Result<std::vector<branch::Inspection>> Inspect(Connection& connection,
                                                const ConnectOptions& options,
                                                const FinishMemory& memory,
                                                const InspectRequest& request);

}  // namespace assent::adapters::mysql
