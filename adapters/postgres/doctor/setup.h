// Doctor's checks for a database that is not set up yet, with the SQL that sets it up.
#pragma once

#include <optional>
#include <string>

#include "adapters/postgres/connection/connection.h"
#include "adapters/resource_manager.h"

namespace assent::adapters::postgres {

std::string QuoteIdentifier(const std::string& name);

// Adds advice if the database has tables, and the user can write to none of them.
Status CheckTablePrivileges(Connection& connection, const ConnectOptions& options,
                            ProbeReport* report);

// After a refused login: examines the server through the database `postgres`. Returns nullopt
// unless the resource's database is missing or the user may not connect to it.
std::optional<Examination> ExamineWithoutDatabase(const ConnectOptions& options);

}  // namespace assent::adapters::postgres
