#include "adapters/mysql/doctor/replication_hazards.h"

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "adapters/common/diagnosis.h"
#include "adapters/common/text.h"
#include "adapters/mysql/crash/logged_endings.h"
#include "adapters/mysql/doctor/setup.h"
#include "base/concat.h"

namespace assent::adapters::mysql {
namespace {

constexpr std::string_view kKeylessEffect =
    "a replica scans such a table for each changed row, waits for the locks of another prepared "
    "branch, and stops with error 1205";

// After a failover the new primary lacks what a filter kept out of the binary log.
void CheckLogFilters(Connection& connection, const std::string& user, ProbeReport* report) {
  const bool mariadb = connection.facts().flavour == Flavour::kMariadb;
  const bool renamed = !mariadb && VersionOf(connection.facts()) >= Version{8, 2, 0};
  const auto status = connection.Query(renamed ? "SHOW BINARY LOG STATUS" : "SHOW MASTER STATUS");
  if (const auto* error = std::get_if<SqlError>(&status)) {
    report->findings.push_back(
        {.name = "binary log filters",
         .value = "not checked: " + TextOf(*error),
         .remedy = "let the agent's user read the status of the binary log, or verify that "
                   "binlog_do_db and binlog_ignore_db are unset",
         .sql = {GrantSql(connection, user,
                          mariadb ? "BINLOG MONITOR ON *.*" : "REPLICATION CLIENT ON *.*")}});
    return;
  }
  for (const Row& row : std::get<std::vector<Row>>(status)) {
    for (const auto& [column, name] : {std::pair(2, "binlog_do_db"), {3, "binlog_ignore_db"}}) {
      const std::string value = row.at(static_cast<size_t>(column)).value_or("");
      if (value.empty()) continue;
      report->findings.push_back(
          {.name = name,
           .value = value,
           .remedy = "remove it from the server's configuration and restart the server: replicas "
                     "lose the writes of prepared branches to other databases",
           .urgent = true});
    }
  }
}

// Reads only variables, which need no privilege. It does not count replicas, because a
// disconnected one is invisible and can still be promoted.
void CheckSemiSync(Connection& connection, ProbeReport* report) {
  const auto add = [report](std::string value, std::string remedy, bool urgent = false) {
    report->findings.push_back({.name = "replication",
                                .value = std::move(value),
                                .remedy = std::move(remedy),
                                .urgent = urgent});
  };
  std::map<std::string, std::string> values;
  for (const auto& answer : connection.QueryEach(
           {"SHOW GLOBAL VARIABLES WHERE Variable_name LIKE 'rpl_semi_sync%'"
            " OR Variable_name IN ('group_replication_group_name', 'aurora_version')",
            "SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync%'"})) {
    if (const auto* error = std::get_if<SqlError>(&answer)) {
      return add("not checked: " + TextOf(*error),
                 "verify that semi-synchronous replication is in effect");
    }
    for (const Row& row : std::get<std::vector<Row>>(answer)) {
      values[AsciiLowercase(row[0].value_or(""))] = row[1].value_or("");
    }
  }
  // MySQL has a plugin for each set of names.
  const bool old_names = values.contains("rpl_semi_sync_master_enabled");
  const std::string prefix = old_names ? "rpl_semi_sync_master_" : "rpl_semi_sync_source_";
  const std::string wait_alone = prefix + (old_names ? "wait_no_slave" : "wait_no_replica");
  const std::string never_fall_back = prefix + "timeout = 4294967295 and " + wait_alone +
                                      " = ON. Commits then wait while no replica is connected";
  constexpr uint64_t kDayMs = 86'400'000;
  if (values[prefix + "enabled"] != "ON") {
    // Group replication and Aurora do not fail over to binary log replicas.
    if (!values["group_replication_group_name"].empty() || values.contains("aurora_version"))
      return;
    add("asynchronous: semi-synchronous replication is off",
        "a failover to a replica can lose this database's part of committed transactions. If there "
        "are replicas, enable semi-synchronous replication on them and then here, with " +
            never_fall_back);
  } else if (values[prefix + "status"] != "ON" || values[prefix + "clients"] == "0") {
    add(values[prefix + "status"] == "ON"
            ? "no semi-synchronous replica is connected"
            : "semi-synchronous replication has fallen back to asynchronous",
        "connect a semi-synchronous replica, and promote none before it has caught up",
        /*urgent=*/true);
  } else if (values[wait_alone] == "OFF" || ToUnsigned(values[prefix + "timeout"]) < kDayMs) {
    add("semi-synchronous replication falls back to asynchronous " +
            (values[wait_alone] == "OFF" ? "when the replicas disconnect"
                                         : "after " + values[prefix + "timeout"] + " ms"),
        "a failover after that can lose commits: set " + never_fall_back);
  }
}

// By qualified name: a checksum of the table's name, with which later queries select it.
using CatalogTables = std::map<std::string, std::string>;

// The tables in `from`. The server cancels the query at the deadline.
Result<CatalogTables> ReadTables(Connection& connection, const std::string& from,
                                 std::chrono::steady_clock::time_point deadline) {
  const auto left =
      std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
  if (left.count() <= 0) return Unavailable("reading the catalog timed out");
  const std::string limit = std::to_string(left.count());
  const auto answers = connection.QueryEach(
      {connection.facts().flavour == Flavour::kMariadb
           ? "SET max_statement_time = " + limit + " / 1000"
           : "SET max_execution_time = " + limit,
       "SET sql_select_limit = 18446744073709551615, sql_big_selects = 1",
       "SELECT table_schema, table_name, CRC32(table_name) FROM information_schema." + from});
  if (const auto* error = std::get_if<SqlError>(&answers.back())) {
    return Unavailable(TextOf(*error));
  }
  // MariaDB may turn an interruption into a warning, and omit tables.
  if (std::chrono::steady_clock::now() >= deadline) {
    return Unavailable("reading the catalog timed out");
  }
  CatalogTables names;
  for (const Row& row : std::get<std::vector<Row>>(answers.back())) {
    names.emplace(Quoted(row[0].value_or("")) + "." + Quoted(row[1].value_or("")),
                  row[2].value_or("0"));
  }
  return names;
}

// The lists are compared here because MariaDB has no index for such a join. Only one query reads
// all definitions, and none opens a table, as table_constraints or statistics.index_type would.
Status AddKeylessTables(Connection& connection, std::string scope,
                        std::chrono::steady_clock::time_point deadline,
                        std::vector<std::string>* keyless) {
  const auto read = [&](std::string_view view, std::string_view condition) {
    return ReadTables(connection, Concat({view, " WHERE ", scope, " AND ", condition}), deadline);
  };
  const auto all = read("tables", "TRUE");
  if (!all.ok()) return all.status();
  const auto keyed = read("statistics", "index_name = 'PRIMARY'");
  if (!keyed.ok()) return keyed.status();
  std::string suspects;
  for (const auto& [table, checksum] : *all) {
    if (!keyed->contains(table)) suspects.append(suspects.empty() ? "" : ",").append(checksum);
  }
  if (suspects.empty()) return Ok();

  scope += " AND CRC32(table_name) IN (" + suspects + ")";
  const auto transactional =
      read("tables",
           "table_type IN ('BASE TABLE', 'SYSTEM VERSIONED')"
           " AND COALESCE(engine, '') NOT IN ('MyISAM', 'Aria', 'MEMORY', 'CSV')");
  if (!transactional.ok()) return transactional.status();
  // A unique index on NOT NULL columns serves as the primary key.
  const auto promoted = read("columns", "column_key = 'PRI'");
  if (!promoted.ok()) return promoted.status();
  for (const auto& [table, checksum] : *transactional) {
    if (!keyed->contains(table) && !promoted->contains(table)) keyless->push_back(table);
  }
  return Ok();
}

Status FindKeylessTables(const ConnectOptions& options, std::vector<std::string>* keyless) {
  const auto budget = 2 * options.examine_timeout;
  const auto deadline = std::chrono::steady_clock::now() + budget;
  ConnectOptions patient = options;
  patient.finish_timeout = budget + std::chrono::seconds(1);
  const auto opened = Connection::Open(patient, Purpose::kFinish);
  if (const auto* error = std::get_if<WorkError>(&opened)) return Unavailable(error->detail);
  Connection& connection = *std::get<std::unique_ptr<Connection>>(opened);
  // A branch can write to any database. The resource's own comes first, in case time runs out.
  for (const char* scope : {"table_schema = DATABASE()",
                            "NOT (HEX(table_schema) <=> HEX(DATABASE())) AND table_schema NOT IN"
                            " ('mysql', 'sys', 'information_schema', 'performance_schema')"}) {
    if (Status added = AddKeylessTables(connection, scope, deadline, keyless); !added.ok()) {
      return added;
    }
  }
  return Ok();
}

// The precautions of docs/operations/mariadb-crashes.md.
void CheckCrashPrecautions(Connection& connection, const ConnectOptions& options,
                           ProbeReport* report) {
  const auto status = connection.Query("SHOW GLOBAL STATUS LIKE 'Slaves_connected'");
  const auto* rows = std::get_if<std::vector<Row>>(&status);
  const uint64_t connected =
      rows == nullptr || rows->empty() ? 0 : ToUnsigned(rows->front()[1].value_or(""));
  const size_t watched = options.watched_replicas.size();
  if (connected > watched) {
    report->findings.push_back(
        {.name = "watched_replicas",
         .value = Concat({"replicas connected: ", std::to_string(connected),
                          "; known to the agent: ", std::to_string(watched)}),
         .remedy =
             "list every replica in this key of the resource: otherwise a branch that a crash "
             "of the primary leaves prepared on a replica is not reported"});
  }
  if (connected + watched == 0 || MayAvoidDuplicateEndings(connection)) return;
  report->findings.push_back(
      {.name = "binary log privileges",
       .value = "missing",
       .remedy = "grant them: otherwise the agent may log a commit twice after a crash of the "
                 "primary, which stops the replicas with error 1397",
       .sql = {GrantSql(connection, options.user, "BINLOG MONITOR, BINLOG ADMIN ON *.*")}});
}

}  // namespace

void CheckReplication(Connection& connection, const ConnectOptions& options, ProbeReport* report) {
  const auto logged = connection.Query("SELECT 1 FROM DUAL WHERE @@log_bin");
  const auto* rows = std::get_if<std::vector<Row>>(&logged);
  if (rows != nullptr && rows->empty()) return;
  // A replica often has semi-synchronous replication enabled for its promotion.
  if (IsFit(*report)) CheckSemiSync(connection, report);
  CheckLogFilters(connection, options.user, report);
  if (connection.facts().flavour == Flavour::kMariadb) {
    CheckCrashPrecautions(connection, options, report);
  }

  std::vector<std::string> keyless;
  const Status searched = FindKeylessTables(options, &keyless);
  // Only advice: branches might never change these tables, such as those of a migration tool.
  if (!keyless.empty()) {
    report->findings.push_back(
        {.name = "tables without a primary key",
         .value = FirstOf(keyless, /*count=*/10),
         .remedy = Concat({"add a primary key to each table in which branches update or delete "
                           "rows: ",
                           kKeylessEffect})});
  }
  if (!searched.ok()) {
    report->findings.push_back(
        {.name = "primary keys",
         .value = "not checked for all tables: " + searched.message(),
         .remedy = Concat(
             {"run doctor again, or verify that no table lacks a primary key: ", kKeylessEffect})});
  }
}

}  // namespace assent::adapters::mysql
