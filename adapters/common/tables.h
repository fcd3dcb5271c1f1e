// The definitions of the tables that an agent or the installation script creates.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "adapters/common/commit_order.h"
#include "adapters/common/history.h"
#include "base/concat.h"

namespace assent::adapters {

inline constexpr char kPostgresMarkTable[] = "assent_history.marks";

// Every role may read PostgreSQL's tables, so that pg_dump keeps working. The first statement of
// each list creates the schema.
inline std::vector<std::string> PostgresMarkTableSql() {
  return {"CREATE SCHEMA IF NOT EXISTS assent_history",
          Concat({"CREATE TABLE IF NOT EXISTS ", kPostgresMarkTable, kMarkTableDefinition}),
          "GRANT USAGE ON SCHEMA assent_history TO PUBLIC",
          Concat({"GRANT SELECT ON ", kPostgresMarkTable, " TO PUBLIC"})};
}

inline constexpr char kPostgresCommitTable[] = "assent_history.commits";
inline constexpr char kPostgresNoteCommit[] = "assent_history.note_commit()";

// For a server without WAL positions. The function returns NULL. The table has no key, because a
// restored dump may contain the xids of another server.
inline std::vector<std::string> PostgresCommitTableSql() {
  return {Concat({"CREATE TABLE IF NOT EXISTS ", kPostgresCommitTable,
                  " (xid xid8 NOT NULL, run timestamptz NOT NULL, written timestamptz NOT NULL)"}),
          Concat({"ALTER TABLE ", kPostgresCommitTable, " REPLICA IDENTITY FULL"}),
          Concat({"GRANT SELECT ON ", kPostgresCommitTable, " TO PUBLIC"}),
          Concat({"CREATE OR REPLACE FUNCTION ", kPostgresNoteCommit,
                  " RETURNS text LANGUAGE plpgsql SECURITY DEFINER"
                  " SET search_path = pg_catalog, pg_temp AS $$ BEGIN"
                  " IF current_setting('transaction_read_only') = 'off' THEN INSERT INTO ",
                  kPostgresCommitTable,
                  " VALUES (pg_current_xact_id(), pg_postmaster_start_time(), clock_timestamp());"
                  " END IF; RETURN NULL; END $$"}),
          Concat({"GRANT EXECUTE ON FUNCTION ", kPostgresNoteCommit, " TO PUBLIC"})};
}

inline std::vector<std::string> PostgresOrderTableSql() {
  return {"CREATE SCHEMA IF NOT EXISTS assent_guard",
          Concat({"CREATE UNLOGGED TABLE IF NOT EXISTS ", kPostgresOrderTable,
                  " (assent_needs_serializable bool NOT NULL, ", kGuardMissing, " bool NOT NULL)"}),
          "GRANT USAGE ON SCHEMA assent_guard TO PUBLIC",
          Concat({"GRANT SELECT, INSERT ON ", kPostgresOrderTable, " TO PUBLIC"})};
}

// For MariaDB and MySQL. `table` may include the database.
inline std::string InnodbMarkTableSql(std::string_view table) {
  return Concat({"CREATE TABLE IF NOT EXISTS ", table, kMarkTableDefinition, " ENGINE=InnoDB"});
}

inline std::string NamesTableSql(std::string_view table) {
  return Concat(
      {"CREATE TABLE IF NOT EXISTS ", table,
       " (name CHAR(32) CHARACTER SET ascii COLLATE ascii_bin NOT NULL PRIMARY KEY,"
       " gid VARCHAR(200) CHARACTER SET ascii COLLATE ascii_bin NOT NULL) ENGINE=InnoDB"});
}

inline std::string WitnessTableSql(std::string_view table) {
  return Concat({"CREATE TABLE IF NOT EXISTS ", table,
                 " (gid VARCHAR(200) CHARACTER SET ascii COLLATE ascii_bin NOT NULL PRIMARY KEY,"
                 " written TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP)"
                 " ENGINE=InnoDB COMMENT='Tells Assent which branches have committed'"});
}

inline std::string IdentityTableSql(std::string_view table) {
  return Concat({"CREATE TABLE IF NOT EXISTS ", table,
                 " (one TINYINT NOT NULL PRIMARY KEY, id CHAR(36) CHARACTER SET ascii NOT NULL)"
                 " ENGINE=InnoDB COMMENT='Names this data for Assent; do not change or copy'"});
}

inline std::string InnodbOrderTableSql() {
  return Concat({"CREATE TABLE IF NOT EXISTS ", kInnodbOrderTable,
                 " (gid VARBINARY(200) PRIMARY KEY, ", kGuardMissing,
                 " BIGINT UNSIGNED NOT NULL) ENGINE=InnoDB"});
}

}  // namespace assent::adapters
