#include "adapters/mysql/doctor/probe.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <utility>

#include "adapters/common/promotion.h"
#include "adapters/mysql/doctor/setup.h"
#include "adapters/mysql/finish/listing.h"
#include "adapters/mysql/finish/local_names.h"
#include "adapters/mysql/finish/witness.h"
#include "adapters/mysql/replication/primary.h"

namespace assent::adapters::mysql {
namespace {

std::string ToText(const Version& version) {
  return std::to_string(version[0]) + "." + std::to_string(version[1]) + "." +
         std::to_string(version[2]);
}

class Prober {
 public:
  Prober(const ServerFacts& facts, std::map<std::string, std::string> variables,
         ProbeReport* report)
      : facts_(facts), variables_(std::move(variables)), report_(report) {}

  void Durability(bool fatal) {
    const auto require_one = [&](const std::string& name, const std::string& harm) {
      if (Value(name) == "1") return;
      Warn(name, "set it to 1: otherwise a crash " + harm);
      FixWith("1");
      report_->findings.back().fatal = fatal;
    };
    require_one("innodb_flush_log_at_trx_commit", "loses branches that were reported as prepared");
    // After a crash, the binary log determines the state of prepared branches.
    if (On("log_bin")) require_one("sync_binlog", "can lose prepared branches and commits");
  }

  void Settings() {
    if (On("log_bin") && facts_.flavour == Flavour::kMariadb) {
      Warn("log_bin",
           "keep it on for replicas and backup points. If a replica stops with error 1397 at an XA "
           "COMMIT, rebuild it, and do not promote it: a replica that was seeded from a dump while "
           "the branch was prepared lacks that commit. Skip the event only if the replica's own "
           "binary log already has an XA COMMIT with the same XID, as after a crash of the primary "
           "(MDEV-21469); see docs/operations/mariadb-crashes.md, \"Stopped replicas\"");
    }
    if (facts_.flavour == Flavour::kMariadb && On("rpl_semi_sync_master_enabled") &&
        Value("rpl_semi_sync_master_wait_point") != "AFTER_SYNC") {
      Warn("rpl_semi_sync_master_wait_point",
           "set it to AFTER_SYNC: otherwise XA PREPARE waits for no replica, and a failover can "
           "lose a branch that has voted");
      FixWith("AFTER_SYNC");
    }
    if (On("log_bin") && Value("binlog_format") == "STATEMENT") {
      Warn("binlog_format",
           "set it to ROW: replicas may apply the statements of prepared branches in a different "
           "order, and diverge or stop");
      FixWith("'ROW'");
      report_->findings.back().urgent = true;
    }
    // Under MIXED, MySQL logs all of an XA transaction as rows.
    if (On("log_bin") && Value("binlog_format") == "MIXED" && facts_.flavour == Flavour::kMariadb) {
      Warn("binlog_format",
           "set it to ROW: MariaDB logs binary and floating-point parameters of prepared "
           "statements without their types, so statements on applications' own connections can "
           "make replicas diverge or stop");
      FixWith("'ROW'");
    }
    for (const char* name : {"read_only", "super_read_only"}) {
      if (!On(name)) continue;
      Fatal(name, "point the resource at the primary, or make this server writable");
      report_->findings.back().transient = true;
    }
    if (On("wsrep_on")) {
      Fatal("wsrep_on", "Galera does not support XA; use a server outside of the cluster");
    }
    if (!Value("group_replication_group_name").empty() &&
        !On("group_replication_single_primary_mode")) {
      Fatal("group_replication_single_primary_mode",
            "multi-primary group replication is not supported, because a branch's locks hold on "
            "only one member: run SELECT group_replication_switch_to_single_primary_mode(), or set "
            "this to ON if the group is stopped");
    }
    if (Value("default_storage_engine") != "InnoDB") {
      Warn("default_storage_engine",
           "set it to InnoDB: tables of other engines are not transactional, so writes to them "
           "can't be rolled back");
      FixWith("InnoDB");
    }
    constexpr int kWaitTimeoutMin = 60;
    if (std::atoi(Value("wait_timeout").c_str()) < kWaitTimeoutMin) {
      Warn("wait_timeout",
           "set it to 60 s or more: the server closes sessions that are idle for longer");
      FixWith("60");
    }
    // MariaDB's "Transaction Timeouts"; in seconds, and 0 is none.
    for (const char* name : {"idle_transaction_timeout", "idle_write_transaction_timeout",
                             "idle_readonly_transaction_timeout"}) {
      const int seconds = std::atoi(Value(name).c_str());
      if (seconds == 0 || seconds >= kWaitTimeoutMin) continue;
      Warn(name,
           "raise it to your longest transaction timeout: it can end a branch on an application's "
           "connection before its deadline");
      FixWith("60");
    }
  }

  bool IsReadOnly() const { return On("read_only") || On("super_read_only"); }

  void ServerVersion() {
    const Version version = VersionOf(facts_);
    const bool mariadb = facts_.flavour == Flavour::kMariadb;
    report_->server = (mariadb ? "MariaDB " : "MySQL ") + ToText(version);
    const Version oldest = mariadb ? Version{10, 5, 2} : Version{5, 7, 7};
    if (version < oldest) {
      report_->findings.push_back(
          {.fatal = true,
           .name = "version",
           .value = facts_.version,
           .remedy =
               "upgrade to " + ToText(oldest) +
               " or later: older versions roll back a prepared branch when its session ends"});
    } else if (!mariadb && version < Version{8, 0, 30}) {
      report_->findings.push_back({.name = "version",
                                   .value = facts_.version,
                                   .remedy = "upgrade to 8.0.30 or later: in older versions, XA "
                                             "and the binary log may disagree after a crash"});
    }
  }

 private:
  std::string Value(const std::string& name) const {
    auto it = variables_.find(name);
    return it == variables_.end() ? "" : it->second;
  }
  bool On(const std::string& name) const { return !IsOff(Value(name)); }
  void Fatal(const std::string& name, std::string remedy) {
    report_->findings.push_back(
        {.fatal = true, .name = name, .value = Value(name), .remedy = std::move(remedy)});
  }
  void Warn(const std::string& name, std::string remedy) {
    report_->findings.push_back({.name = name, .value = Value(name), .remedy = std::move(remedy)});
  }
  // Adds the SQL that gives the variable of the last finding this value.
  void FixWith(const std::string& value) {
    const bool persists = facts_.flavour == Flavour::kMysql && VersionOf(facts_)[0] >= 8;
    Finding& finding = report_->findings.back();
    finding.sql = {(persists ? "SET PERSIST " : "SET GLOBAL ") + finding.name + " = " + value};
  }

  const ServerFacts& facts_;
  std::map<std::string, std::string> variables_;
  ProbeReport* report_;
};

bool IsLocal(const std::string& host) {
  return host.empty() || host.starts_with('/') || host.starts_with("127.") || host == "::1" ||
         host == "localhost";
}

Status Lost(const std::string& what, const SqlError& error) {
  return Unavailable(what + ": " + TextOf(error));
}

// The server lists only the routines and tables on which the user has a privilege.
Status FindMessageRoutines(Connection& connection, const ConnectOptions& options,
                           ProbeReport* report) {
  const auto answer = connection.Query(
      "SELECT (SELECT COUNT(*) FROM information_schema.routines WHERE routine_schema = DATABASE()"
      " AND routine_name = 'assent_seal'), (SELECT COUNT(*) FROM information_schema.routines"
      " WHERE routine_schema = DATABASE() AND routine_name = 'assent_step'),"
      " (SELECT COUNT(*) FROM information_schema.tables WHERE table_schema = DATABASE()"
      " AND table_name = 'assent_seals'), (SELECT COUNT(*) FROM information_schema.tables WHERE "
      "table_schema = DATABASE() AND table_name = 'assent_inbox')");
  if (const auto* error = std::get_if<SqlError>(&answer)) {
    return Lost("looking for the outbox", *error);
  }
  const Row& counts = std::get<std::vector<Row>>(answer).at(0);
  // MySQL omits a procedure whose grant comes from a role.
  const auto is_callable = [&](const char* call) {
    return connection.facts().flavour == Flavour::kMysql && !connection.Check(call);
  };
  report->has_outbox =
      counts[0] != "0" || (counts[2] != "0" && is_callable("CALL assent_seal('')"));
  report->has_inbox =
      counts[1] != "0" || (counts[3] != "0" && is_callable("CALL assent_step('', '', '')"));
  if (connection.lost()) return Unavailable("looking for the outbox");
  if (report->has_outbox || counts[2] == "0") return Ok();
  report->findings.push_back(
      {.name = "assent_seal",
       .value = "missing or not executable, although the outbox tables exist",
       .remedy = "finish installing the outbox, and grant EXECUTE on this procedure: until then, "
                 "this agent neither seals nor delivers messages",
       .urgent = true,
       .sql = {GrantSql(connection, options.user,
                        "EXECUTE ON PROCEDURE " + Quoted(options.database) + ".assent_seal")}});
  return Ok();
}

}  // namespace

Result<ProbeReport> RunProbe(Connection& connection, IdentityReader& identity,
                             const ConnectOptions& options) {
  auto read = connection.Query(
      "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('innodb_flush_log_at_trx_commit', 'log_bin', "
      "'sync_binlog', 'binlog_format', 'read_only', 'super_read_only', 'wsrep_on', "
      "'default_storage_engine', 'wait_timeout', 'idle_transaction_timeout', "
      "'idle_write_transaction_timeout', 'idle_readonly_transaction_timeout', "
      "'group_replication_group_name', 'group_replication_single_primary_mode', "
      "'rpl_semi_sync_master_enabled', 'rpl_semi_sync_master_wait_point')");
  if (auto* error = std::get_if<SqlError>(&read)) return Lost("SHOW GLOBAL VARIABLES", *error);
  std::map<std::string, std::string> variables;
  for (const Row& row : std::get<std::vector<Row>>(read)) {
    variables[row[0].value_or("")] = row[1].value_or("");
  }

  ProbeReport report;
  report.ties_prepared = !connection.facts().detaches_on_prepare;
  Prober prober(connection.facts(), std::move(variables), &report);
  prober.ServerVersion();
  prober.Durability(!options.disposable);
  prober.Settings();

  auto listed = ListPrepared(connection);
  if (auto* error = std::get_if<SqlError>(&listed)) {
    if (connection.lost()) return Lost("XA RECOVER", *error);
    // MySQL's own message for the missing privilege suggests damaged data.
    const bool denied = error->number == kErXaRecoverPrivilege;
    report.findings.push_back(
        {.fatal = true,
         .name = "XA RECOVER",
         .value = denied ? "denied (error " + CodeOf(*error) + ")" : TextOf(*error),
         .remedy = "grant XA_RECOVER_ADMIN to \"" + options.user + "\"",
         .sql = {GrantSql(connection, options.user, "XA_RECOVER_ADMIN ON *.*")}});
  }
  const Why why = WhyNotPrimary(connection);
  if (const auto* error = std::get_if<SqlError>(&why)) {
    return Lost("checking whether this is the primary", *error);
  }
  if (!IsPrimary(why) && !prober.IsReadOnly()) {
    report.findings.push_back({.fatal = true,
                               .name = "replica",
                               .value = *std::get<std::optional<std::string>>(why),
                               .remedy = "point the resource at the primary: finishing a branch on "
                                         "a replica stops its replication",
                               .transient = true});
  }
  if (connection.facts().flavour == Flavour::kMysql) {  // MariaDB shows it to every user.
    auto status = connection.Query(PrimaryQueries(connection.facts()).back());
    if (const auto* error = std::get_if<SqlError>(&status)) {
      if (connection.lost()) return Lost("SHOW REPLICA STATUS", *error);
      report.findings.push_back(
          {.name = "REPLICATION CLIENT",
           .value = TextOf(*error),
           .remedy = "grant it to \"" + options.user +
                     "\": otherwise a writable replica is mistaken for the primary",
           .sql = {GrantSql(connection, options.user, "REPLICATION CLIENT ON *.*")}});
    }
  }
  // Send exactly this text on its own, because ProxySQL answers it itself.
  auto id = connection.Query("SELECT CONNECTION_ID()");
  if (auto* error = std::get_if<SqlError>(&id)) return Lost("SELECT CONNECTION_ID()", *error);
  const std::string named = std::get<std::vector<Row>>(id).at(0)[0].value_or("");
  if (named != std::to_string(connection.facts().connection_id)) {
    report.findings.push_back(
        {.fatal = true,
         .name = "proxy",
         .value = "the connection has the id " + named + " here and " +
                  std::to_string(connection.facts().connection_id) + " on the server",
         .remedy = "use the server's own address: a proxy such as ProxySQL or MaxScale may route "
                   "an XA statement to another session or server"});
  }

  auto name = identity.Read(connection);
  if (name.ok()) {
    report.identity = *name;
  } else if (connection.lost()) {
    return name.status();
  } else {
    report.findings.push_back(
        {.fatal = true, .name = "identity", .value = "none", .remedy = name.status().message()});
    report.findings.back().sql = {
        GrantSql(connection, options.user,
                 "CREATE, SELECT, INSERT ON " + Quoted(options.database) + "." + kIdentityTable)};
  }
  if (options.witness && IsPrimary(why) && !prober.IsReadOnly()) {
    auto finding = PrepareWitnesses(connection, options);
    if (connection.lost()) return Unavailable("checking " + std::string(kWitnessTable));
    if (finding) report.findings.push_back(*std::move(finding));
  }
  if (std::ranges::none_of(report.findings, &Finding::fatal)) {
    auto finding = PrepareLocalNames(connection);
    if (connection.lost()) return Unavailable("checking " + NamesTable(options.database));
    if (finding) report.findings.push_back(*std::move(finding));
  }
  if (Status found = FindMessageRoutines(connection, options, &report); !found.ok()) return found;
  if (options.tls_ca_file.empty() && !IsLocal(options.host)) {
    const auto mode = options.parameters.find("sslmode");
    const bool encrypted = mode != options.parameters.end() && mode->second == "require";
    report.findings.push_back(
        {.name = "tls_ca_file",
         .value = "unset",
         .remedy = encrypted ? "set it: the server's certificate is not verified"
                             : "set it: passwords and data may cross the network unencrypted"});
  }
  return report;
}

}  // namespace assent::adapters::mysql
