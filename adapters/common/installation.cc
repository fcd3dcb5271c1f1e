#include "adapters/common/installation.h"

#include <algorithm>
#include <vector>

#include "adapters/common/tables.h"
#include "base/concat.h"
#include "base/visible.h"

namespace assent::adapters {
namespace {

// A subscriber stops at the first change of a table that it lacks.
constexpr std::string_view kCheckPublications = R"(DO $$
BEGIN
  IF EXISTS (SELECT FROM pg_catalog.pg_publication WHERE puballtables)
      AND current_setting('assent.subscribers_ready', true) IS DISTINCT FROM 'on' THEN
    RAISE EXCEPTION 'a publication is FOR ALL TABLES'
      USING HINT = 'Run this script on its subscribers, and then here after SET assent.subscribers_ready = on.';
  END IF;
END $$)";

std::string GrantTo(const std::string& role, std::string_view privileges) {
  return Concat({"GRANT ", privileges, " TO ", role});
}

std::string ScriptOf(const std::vector<std::string>& statements) {
  std::string script;
  for (const std::string& statement : statements) script += statement + ";\n";
  return script;
}

// A migration tool needs no privilege on roles that an administrator has created before.
std::string PostgresRoleSql(const std::string& name, const std::string& options = "") {
  return Concat({"  IF pg_catalog.to_regrole('", name, "') IS NULL THEN\n    CREATE ROLE ", name,
                 options, ";\n  END IF;\n"});
}

// ALTER TABLE would block branches, and only an owner may replace a function, so existing objects
// get only their grants. A schema that the agent has created is left to the agent.
std::string PostgresTableSql(std::string_view table, const std::vector<std::string>& statements,
                             const std::string& agent_grant, std::string_view function = "") {
  const std::string_view schema = table.substr(0, table.find('.'));
  std::string exists = Concat({"pg_catalog.to_regclass('", table, "') IS NOT NULL"});
  if (!function.empty()) {
    exists += Concat({" AND pg_catalog.to_regprocedure('", function, "') IS NOT NULL"});
  }
  std::string creation;
  std::string grants;
  for (const std::string& statement : statements)
    (statement.starts_with("GRANT") ? grants : creation) += "    " + statement + ";\n";
  return Concat({"DO $table$\nBEGIN\n  IF NOT (", exists,
                 ") AND pg_catalog.has_schema_privilege(pg_catalog.to_regnamespace('", schema,
                 "'), 'CREATE') IS NOT FALSE THEN\n", creation, "  END IF;\n  IF ", exists,
                 " THEN\n", grants, "    ", agent_grant, ";\n  END IF;\nEND $table$"});
}

std::string PostgresInstallation(const InstallationRoles& roles) {
  const std::string creation =
      Concat({"DO $$\nBEGIN\n", PostgresRoleSql(roles.app), PostgresRoleSql(roles.agent),
              PostgresRoleSql(roles.publisher, " IN ROLE " + roles.app), "END $$"});
  const auto allow = [&](std::string_view privileges, std::string_view table) {
    return GrantTo(roles.agent, Concat({privileges, " ON ", table}));
  };
  return ScriptOf({std::string(kCheckPublications), creation,
                   PostgresTableSql(kPostgresMarkTable, PostgresMarkTableSql(),
                                    allow("INSERT, UPDATE", kPostgresMarkTable)),
                   PostgresTableSql(kPostgresCommitTable, PostgresCommitTableSql(),
                                    allow("DELETE", kPostgresCommitTable), kPostgresNoteCommit),
                   PostgresTableSql(kPostgresOrderTable, PostgresOrderTableSql(),
                                    allow("DELETE", kPostgresOrderTable))});
}

// On MariaDB a user has only one default role, so the publisher's includes the application's.
std::string InnodbInstallation(bool with_identity, const InstallationRoles& roles) {
  std::vector<std::string> sql;
  for (const std::string& role : {roles.agent, roles.app, roles.publisher})
    sql.push_back("CREATE ROLE IF NOT EXISTS " + role);
  sql.insert(sql.end(), {GrantTo(roles.publisher, roles.app), InnodbMarkTableSql("assent_history"),
                         NamesTableSql("assent_names"), WitnessTableSql("assent_witness"),
                         InnodbOrderTableSql()});
  if (with_identity) sql.push_back(IdentityTableSql("assent_identity"));
  sql.push_back(GrantTo(roles.agent, "SELECT, INSERT, UPDATE, DELETE ON *"));
  for (const char* table : {"assent_names", "assent_witness", "assent_commit_order"})
    sql.push_back(GrantTo(roles.app, Concat({"INSERT ON ", table})));
  return ScriptOf(sql);
}

}  // namespace

Result<InstallationRoles> RolesWithPrefix(std::string_view kind, const std::string& prefix) {
  InstallationRoles roles{prefix + "_agent", prefix + "_app", prefix + "_publisher"};
  const std::string& longest = roles.publisher;
  const auto is_plain = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_';
  };
  const size_t bytes_max = kind == "mysql" ? 32 : 63;
  if (std::ranges::all_of(longest, is_plain) && longest[0] >= 'a' && longest.size() <= bytes_max)
    return roles;
  return InvalidArgument(Concat({"the role name '", Visible(longest),
                                 "' must be a letter and then a-z, 0-9 or '_', with at most ",
                                 std::to_string(bytes_max), " characters"}));
}

std::string TablesAndRolesScript(std::string_view kind, const InstallationRoles& roles) {
  return Concat({"-- Assent's installation, version 1, for ", kind,
                 ". Run it in the resource's database.\n",
                 kind == "postgresql" ? PostgresInstallation(roles)
                                      : InnodbInstallation(kind == "mariadb", roles)});
}

std::string ServerPrivilegesScript(std::string_view kind, const InstallationRoles& roles) {
  if (kind == "postgresql") return "";
  std::vector<std::string> tables = {"metadata_locks", "threads", "events_transactions_current"};
  std::string_view global = "PROCESS, CONNECTION ADMIN ON *.*";
  if (kind == "mysql") {
    global = "XA_RECOVER_ADMIN, REPLICATION CLIENT, PROCESS, CONNECTION_ADMIN ON *.*";
    tables.insert(tables.end(), {"user_variables_by_thread", "data_lock_waits", "data_locks"});
  }
  std::vector<std::string> sql = {GrantTo(roles.agent, global)};
  for (const std::string& table : tables)
    sql.push_back(GrantTo(roles.agent, "SELECT ON performance_schema." + table));
  return ScriptOf(sql);
}

}  // namespace assent::adapters
