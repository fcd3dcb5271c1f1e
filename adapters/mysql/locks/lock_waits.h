// Reads and cancels lock waits between sessions of MariaDB and MySQL.
#pragma once

#include <vector>

#include "adapters/mysql/connection/connection.h"
#include "adapters/mysql/locks/detached_holders.h"
#include "adapters/resource_manager.h"

namespace assent::adapters::mysql {

// See FinishSession. On connections of Purpose::kFinish. Without `detached`, waits for prepared
// branches that have no session are left out.
Result<std::vector<branch::LockWait>> ReadLockWaits(Connection& connection, const std::string& user,
                                                    DetachedHolders* detached = nullptr);
Status EndLockWait(Connection& connection, const branch::LockWait& wait, const std::string& user);

}  // namespace assent::adapters::mysql
