#include "adapters/common/commit_order.h"

#include "base/concat.h"

namespace assent::adapters {

// The guard is checked again after it is marked as used, because it may be closed in between.
const std::string& PostgresOrderSql() {
  const auto try_lock = [](std::string_view lock_class) {
    return Concat({"pg_catalog.pg_try_advisory_xact_lock_shared(", lock_class,
                   ", pg_catalog.split_part(gid, ':', 3)::int)"});
  };
  static const std::string kSql = Concat(
      {"INSERT INTO ", kPostgresOrderTable,
       " VALUES (nullif(pg_catalog.current_setting('transaction_isolation') = 'serializable', "
       "false),"
       " (SELECT true FROM pg_catalog.pg_prepared_xact()"
       " WHERE CASE WHEN NOT pg_catalog.starts_with(gid, '",
       kGuardPrefix, "') THEN false WHEN ", try_lock(kGuardOpenClass), " THEN false WHEN ",
       try_lock(kGuardUsedClass), " THEN NOT ", try_lock(kGuardOpenClass), " END LIMIT 1))"});
  return kSql;
}

void OrderOnPostgres(const Gid& /*gid*/, BranchStatements* to) {
  to->begin.front() += " ISOLATION LEVEL SERIALIZABLE";
  to->prepare.insert(to->prepare.begin(), PostgresOrderSql());
}

// NULL fails a single-row INSERT in every sql_mode.
std::string InnodbOrderSql(const Gid& gid) {
  return Concat({"INSERT INTO ", kInnodbOrderTable, " VALUES ('", ToString(gid), "', IS_USED_LOCK(",
                 kInnodbGuardLock, "))"});
}

void OrderOnInnodb(const Gid& gid, BranchStatements* to) {
  to->begin.insert(to->begin.begin(), "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE");
  to->begin.push_back(InnodbOrderSql(gid));
}

}  // namespace assent::adapters
