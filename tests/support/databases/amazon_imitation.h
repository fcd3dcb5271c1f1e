// SQL that gives a test server the restrictions of Amazon RDS and Aurora.
#pragma once

#include <string>
#include <vector>

namespace assent::test_support {

// The master user's privileges on RDS for MariaDB. RDS for MySQL adds XA_RECOVER_ADMIN, among
// others.
inline constexpr char kRdsMasterPrivileges[] =
    "SELECT, INSERT, UPDATE, DELETE, CREATE, DROP, RELOAD, PROCESS, REFERENCES, INDEX, ALTER, "
    "SHOW DATABASES, CREATE TEMPORARY TABLES, LOCK TABLES, EXECUTE, REPLICATION CLIENT, "
    "CREATE VIEW, SHOW VIEW, CREATE ROUTINE, ALTER ROUTINE, CREATE USER, EVENT, TRIGGER, "
    "REPLICATION SLAVE";

inline std::vector<std::string> RdsProceduresSql(bool mariadb) {
  const auto create = [](const std::string& name, const std::string& kill) {
    return "CREATE PROCEDURE mysql." + name + "(target BIGINT) SQL SECURITY DEFINER " + kill +
           " target";
  };
  std::vector<std::string> sql = {create("rds_kill", "KILL CONNECTION"),
                                  create("rds_kill_query", "KILL QUERY")};
  if (mariadb) sql.push_back(create("rds_kill_query_id", "KILL QUERY ID"));
  return sql;
}

inline constexpr char kAuroraVersionSql[] =
    "CREATE FUNCTION pg_catalog.aurora_version() RETURNS text LANGUAGE sql AS 'SELECT version()'";

// Makes the WAL functions of the current database fail with this SQLSTATE. 42501 revokes them.
inline std::string RefuseWalFunctionsSql(const std::string& sqlstate) {
  // A built-in function is called by its oid, so CREATE OR REPLACE would have no effect.
  const std::string change = sqlstate == "42501"
                                 ? "REVOKE EXECUTE ON FUNCTION %1$s FROM PUBLIC"
                                 : "ALTER FUNCTION %1$s RENAME TO hidden_%1$s; CREATE FUNCTION "
                                   "pg_catalog.%1$s(%2$s) RETURNS %3$s "
                                   "LANGUAGE plpgsql AS $f$BEGIN RAISE SQLSTATE '" +
                                       sqlstate + "'; END$f$";
  return "DO $do$DECLARE f record; BEGIN FOR f IN SELECT oid, proname, prorettype FROM pg_proc "
         "WHERE proname ~ '^pg_((current|last)_wal_|walfile_name$)' ORDER BY 1 LOOP EXECUTE "
         "format($sql$" +
         change +
         "$sql$, f.proname, pg_get_function_arguments(f.oid), f.prorettype::regtype); END LOOP; "
         "END$do$";
}

}  // namespace assent::test_support
