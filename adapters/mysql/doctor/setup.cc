#include "adapters/mysql/doctor/setup.h"

#include <variant>
#include <vector>

#include "adapters/common/promotion.h"

namespace assent::adapters::mysql {
namespace {

constexpr char kDatabaseDenied[] = "1044/42000";
constexpr char kDatabaseUnknown[] = "1049/42000";

// Empty if the query fails.
std::vector<std::string> FirstColumn(Connection& connection, const std::string& query) {
  std::vector<std::string> values;
  const auto answer = connection.Query(query);
  if (const auto* rows = std::get_if<std::vector<Row>>(&answer)) {
    for (const Row& row : *rows) values.push_back(row[0].value_or(""));
  }
  return values;
}

// In a database-level GRANT, _ and % are wildcards unless MySQL has partial_revokes. Only one
// matching grant applies, so an existing one is extended and not shadowed.
std::string GrantOnDatabase(Connection& connection, const ConnectOptions& options) {
  bool escape = FirstColumn(connection, "SELECT 1 FROM DUAL WHERE @@partial_revokes").empty();
  for (const std::string& grant : FirstColumn(connection, "SHOW GRANTS")) {
    if (grant.find(" ON " + Quoted(options.database) + ".*") != std::string::npos) escape = false;
  }
  std::string pattern;
  for (char c : options.database) {
    if (escape && (c == '_' || c == '%' || c == '\\')) pattern += '\\';
    pattern += c;
  }
  return GrantSql(connection, options.user,
                  "SELECT, INSERT, UPDATE, DELETE ON " + Quoted(pattern) + ".*");
}

}  // namespace

std::string GrantSql(Connection& connection, const std::string& user, const std::string& what) {
  const std::vector<std::string> current = FirstColumn(connection, "SELECT CURRENT_USER()");
  const std::string account = current.empty() ? user + "@%" : current.front();
  const size_t at = account.rfind('@');
  return "GRANT " + what + " TO " + Quoted(account.substr(0, at)) + "@" +
         Quoted(account.substr(at + 1));
}

void CheckTablePrivileges(Connection& connection, const ConnectOptions& options,
                          ProbeReport* report) {
  const std::vector<std::string> grants = FirstColumn(connection, "SHOW GRANTS");
  if (grants.empty()) return;
  for (const std::string& grant : grants) {
    if (grant.find(".`assent_") != std::string::npos) continue;
    for (const char* write : {"ALL PRIVILEGES", "INSERT", "UPDATE", "DELETE"}) {
      if (grant.find(write) < grant.find(" ON ")) return;
    }
  }
  report->findings.push_back({.name = "table privileges",
                              .value = "the user can't write to any table",
                              .remedy = "grant them if services send their SQL through the agent",
                              .sql = {GrantOnDatabase(connection, options)}});
}

bool IsDatabaseRefused(const WorkError& error) {
  return error.code == kDatabaseDenied || error.code == kDatabaseUnknown;
}

Finding DatabaseFinding(Connection& connection, const ConnectOptions& options,
                        const WorkError& error) {
  // The server does not tell a user without privileges whether the database exists.
  Finding finding{.fatal = true,
                  .name = "database",
                  .value = error.detail,
                  .remedy = "correct its name, or create it and give the user access",
                  .sql = {"CREATE DATABASE IF NOT EXISTS " + Quoted(options.database)}};
  if (error.code == kDatabaseDenied) {
    finding.sql.push_back(GrantOnDatabase(connection, options));
    finding.sql.push_back(GrantSql(connection, options.user,
                                   "CREATE ON " + Quoted(options.database) + ".assent_history"));
    finding.sql.push_back(
        GrantSql(connection, options.user, "CREATE ON " + NamesTable(options.database)));
  }
  return finding;
}

}  // namespace assent::adapters::mysql
