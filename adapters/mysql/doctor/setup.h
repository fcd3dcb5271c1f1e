// Doctor's checks for a database that is not set up yet, with the SQL that sets it up.
#pragma once

#include <string>

#include "adapters/mysql/connection/connection.h"
#include "adapters/resource_manager.h"

namespace assent::adapters::mysql {

// A GRANT to the account that the server matched for this connection. `what`: "PROCESS ON *.*".
std::string GrantSql(Connection& connection, const std::string& user, const std::string& what);

// Adds advice if the user can write to no table.
void CheckTablePrivileges(Connection& connection, const ConnectOptions& options,
                          ProbeReport* report);

// Whether the server accepted user and password, but not the database.
bool IsDatabaseRefused(const WorkError& error);
// The finding for such an error. `connection` has no default database.
Finding DatabaseFinding(Connection& connection, const ConnectOptions& options,
                        const WorkError& error);

}  // namespace assent::adapters::mysql
