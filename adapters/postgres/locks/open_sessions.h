// FinishSession::OpenSessions and EndSession on PostgreSQL.
#pragma once

#include <vector>

#include "adapters/postgres/connection/connection.h"
#include "base/types/open_session.h"

namespace assent::adapters::postgres {

Result<std::vector<branch::OpenSession>> ReadOpenSessions(Connection& connection);
Result<bool> EndOpenSession(Connection& connection, const branch::OpenSession& session);

}  // namespace assent::adapters::postgres
