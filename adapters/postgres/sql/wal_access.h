// The functions that report WAL positions are optional: Aurora PostgreSQL refuses them, and an
// administrator may revoke them.
#pragma once

#include <string>
#include <string_view>

namespace assent::adapters::postgres {

// Only a superuser can create a function in that schema.
inline constexpr char kIsAurora[] =
    "(pg_catalog.to_regproc('pg_catalog.aurora_version') IS NOT NULL)";

inline constexpr char kWalRemedy[] =
    "grant EXECUTE on pg_current_wal_insert_lsn, pg_current_wal_flush_lsn, pg_walfile_name, "
    "pg_last_wal_receive_lsn and pg_last_wal_replay_lsn if the server supports them (Aurora does "
    "not)";

// A condition that is false where the functions are known to fail. It keeps an error for each new
// connection out of the server's log.
std::string MayTryWalSql();

// Whether this SQLSTATE says that a function is refused or missing, and not that the call failed.
bool IsFunctionRefused(std::string_view code);

}  // namespace assent::adapters::postgres
