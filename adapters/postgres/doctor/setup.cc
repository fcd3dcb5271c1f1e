#include "adapters/postgres/doctor/setup.h"

#include <memory>
#include <utility>
#include <variant>

#include "adapters/postgres/doctor/probe.h"

namespace assent::adapters::postgres {

std::string QuoteIdentifier(const std::string& name) {
  std::string quoted = "\"";
  for (char c : name) quoted.append(c == '"' ? 2 : 1, c);
  return quoted + '"';
}

Status CheckTablePrivileges(Connection& connection, const ConnectOptions& options,
                            ProbeReport* report) {
  // The scan stops at the first writable table: a database may have very many.
  const auto answer = connection.Run(
      "WITH t AS (SELECT c.oid, relnamespace, nspname FROM pg_class c"
      " JOIN pg_namespace n ON n.oid = relnamespace WHERE relkind IN ('r', 'p')"
      " AND nspname !~ '^(pg_|information_schema$|assent_(guard|history|messages)$)')"
      " SELECT DISTINCT nspname FROM t"
      " WHERE NOT EXISTS (SELECT FROM t WHERE has_schema_privilege(relnamespace, 'USAGE')"
      " AND has_table_privilege(oid, 'INSERT, UPDATE, DELETE')) ORDER BY 1");
  if (const auto* failure = std::get_if<Failure>(&answer)) {
    if (failure->lost) return Unavailable(failure->Text());
    // Transactions work without access to these catalogs.
    report->findings.push_back({.name = "table privileges",
                                .value = "not checked: " + failure->Text(),
                                .remedy = "check that the user can write to the services' tables"});
    return Ok();
  }
  const PgResult& schemas = std::get<PgResult>(answer);
  Finding finding{.name = "table privileges",
                  .value = "the user can't write to any table",
                  .remedy = "grant them if services send their SQL through the agent"};
  for (int row = 0; row < schemas.rows(); ++row) {
    for (const char* grant :
         {"GRANT USAGE ON", "GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN",
          "GRANT USAGE ON ALL SEQUENCES IN"}) {
      finding.sql.push_back(std::string(grant) + " SCHEMA " +
                            QuoteIdentifier(std::string(schemas.Text(row, 0))) + " TO " +
                            QuoteIdentifier(options.user));
    }
  }
  if (!finding.sql.empty()) report->findings.push_back(std::move(finding));
  return Ok();
}

std::optional<Examination> ExamineWithoutDatabase(const ConnectOptions& options) {
  ConnectOptions maintenance = options;
  maintenance.database = "postgres";
  const auto opened = Connection::Open(maintenance, Purpose::kFinish);
  if (std::holds_alternative<WorkError>(opened)) return std::nullopt;
  Connection& connection = *std::get<std::unique_ptr<Connection>>(opened);
  const auto answer =
      connection.Run("SELECT datname, has_database_privilege(oid, 'CONNECT') FROM pg_database");
  const auto* databases = std::get_if<PgResult>(&answer);
  Result<ProbeReport> report = ProbeServer(connection, options);
  if (databases == nullptr || !report.ok()) return std::nullopt;

  const std::string database = QuoteIdentifier(options.database);
  const std::string user = QuoteIdentifier(options.user);
  Finding finding{.fatal = true,
                  .name = "database",
                  .value = database + " does not exist",
                  .remedy = "correct its name, or create it",
                  .sql = {"CREATE DATABASE " + database + " OWNER " + user}};
  for (int row = 0; row < databases->rows(); ++row) {
    if (databases->Text(row, 0) != options.database) continue;
    if (databases->Text(row, 1) == "t") return std::nullopt;
    finding.value = user + " may not connect to " + database;
    finding.remedy = "grant the CONNECT privilege";
    finding.sql = {"GRANT CONNECT ON DATABASE " + database + " TO " + user};
  }
  report->findings.insert(report->findings.begin(), std::move(finding));
  return Examination{.report = *std::move(report)};
}

}  // namespace assent::adapters::postgres
