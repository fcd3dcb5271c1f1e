#include "adapters/postgres/sql/wal_access.h"

namespace assent::adapters::postgres {

std::string MayTryWalSql() {
  std::string sql = std::string("NOT ") + kIsAurora;
  for (const char* function : {"pg_current_wal_insert_lsn", "pg_walfile_name",
                               "pg_last_wal_receive_lsn", "pg_last_wal_replay_lsn"}) {
    sql.append(" AND pg_catalog.has_function_privilege(pg_catalog.to_regproc('pg_catalog.")
        .append(function)
        .append("')::oid, 'EXECUTE')");
  }
  return sql;
}

bool IsFunctionRefused(std::string_view code) {
  // Not supported, no privilege, undefined, wrong wal_level, raised by a replacement, and no code.
  return code == "0A000" || code == "42501" || code == "42883" || code == "55000" ||
         code == "P0001" || code == "XX000";
}

}  // namespace assent::adapters::postgres
