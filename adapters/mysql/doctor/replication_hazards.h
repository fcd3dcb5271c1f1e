// Doctor's checks for tables, filters and settings with which a replica stops, diverges or lacks
// commits. They are too slow for the probe, or their results change too often.
#pragma once

#include "adapters/mysql/connection/connection.h"
#include "adapters/resource_manager.h"

namespace assent::adapters::mysql {

// Adds a finding for each hazard, and for each check that could not be made. Reads the catalog on a
// second connection, for at most twice examine_timeout.
void CheckReplication(Connection& connection, const ConnectOptions& options, ProbeReport* report);

}  // namespace assent::adapters::mysql
