#include "adapters/postgres/doctor/examine.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <variant>

#include "adapters/common/diagnosis.h"
#include "adapters/common/trial.h"
#include "adapters/postgres/doctor/probe.h"
#include "adapters/postgres/doctor/replication_check.h"
#include "adapters/postgres/doctor/setup.h"

namespace assent::adapters::postgres {
namespace {

// Counts the prepared transactions of all programs and databases, which share the slots.
Status ReadClockAndCount(Connection& connection, Examination* to) {
  const auto before = std::chrono::system_clock::now();
  const auto answer = connection.Run(
      "SELECT (extract(epoch FROM clock_timestamp()) * 1000)::bigint::text,"
      " (SELECT count(*) FROM pg_prepared_xacts)::text");
  const auto after = std::chrono::system_clock::now();
  if (const auto* failure = std::get_if<Failure>(&answer)) return Unavailable(failure->Text());
  const PgResult& row = std::get<PgResult>(answer);
  to->clock_ahead = ClockAhead(std::chrono::milliseconds(row.Number(0, 0)), before, after);
  to->prepared_now = row.Number(0, 1);
  return Ok();
}

Status CheckForeignBranches(Connection& connection, const std::string& cluster,
                            ProbeReport* report) {
  const auto answer =
      connection.Run("SELECT gid FROM pg_prepared_xacts WHERE database = current_database()");
  if (const auto* failure = std::get_if<Failure>(&answer)) return Unavailable(failure->Text());
  const auto& rows = std::get<PgResult>(answer);
  std::vector<Gid> prepared;
  for (int row = 0; row < rows.rows(); ++row) {
    if (auto gid = ParseGid(rows.Text(row, 0)); gid.ok()) prepared.push_back(*std::move(gid));
  }
  AdviseOnForeignBranches(std::move(prepared), cluster, report);
  return Ok();
}

// reset_val is the value before the agent's own settings. 0 selects the system's default, for which
// those of Linux are assumed.
Status CheckKeepalives(Connection& connection, const std::string& database, ProbeReport* report) {
  const auto answer = connection.Run(
      "SELECT coalesce(v[2], 7200) + coalesce(v[3], 75) * coalesce(v[1], 9) FROM"
      " (SELECT array_agg(nullif(reset_val::int8, 0) ORDER BY name) v FROM pg_settings"
      " WHERE name ~ '^tcp_keepalives_(count|idle|interval)$') settings");
  if (const auto* failure = std::get_if<Failure>(&answer)) return Unavailable(failure->Text());
  const std::string set = "ALTER DATABASE " + QuoteIdentifier(database) + " SET tcp_keepalives_";
  if (connection.behind_pooler()) {
    report->findings.push_back(
        {.name = kVanishedClients,
         .value = "not checked behind a pooler",
         .remedy = "enable TCP keepalives in the pooler (PgBouncer: tcp_keepidle, tcp_keepintvl "
                   "and tcp_keepcnt), or set idle_in_transaction_session_timeout to your longest "
                   "transaction timeout"});
  } else {
    AdviseOnVanishedClients(std::get<PgResult>(answer).Number(0, 0),
                            "shorten the server's TCP keepalives",
                            {set + "idle = 5", set + "interval = 2", set + "count = 5"}, report);
  }
  return Ok();
}

// A transaction without any work can be prepared, and takes a slot like any other.
Trial Try(std::unique_ptr<Connection> session, const ConnectOptions& options) {
  const std::string literal = PostgresTrialLiteral(NewTrial(options.cluster, options.resource));
  return RunTrialSteps(
      {.prepare =
           [&] {
             const Answers told = session->RunPrepare("BEGIN; PREPARE TRANSACTION " + literal);
             return told.failure ? Unavailable(told.failure->Text()) : Ok();
           },
       .reconnect =
           [&] {
             session.reset();
             auto opened = Connection::Open(options, Purpose::kFinish);
             if (auto* error = std::get_if<WorkError>(&opened)) return Unavailable(error->detail);
             session = std::get<std::unique_ptr<Connection>>(std::move(opened));
             return Ok();
           },
       .find =
           [&] {
             const auto listed =
                 session->Run("SELECT FROM pg_prepared_xacts WHERE gid = " + literal);
             if (auto* failure = std::get_if<Failure>(&listed)) return Unavailable(failure->Text());
             const bool found = std::get<PgResult>(listed).rows() > 0;
             return found ? Ok() : Unavailable("pg_prepared_xacts does not list it");
           },
       .roll_back =
           [&] {
             const auto ended = session->Run("ROLLBACK PREPARED " + literal);
             const auto* failure = std::get_if<Failure>(&ended);
             return failure == nullptr ? Ok() : Unavailable(failure->Text());
           }});
}

}  // namespace

Result<Examination> Examine(std::unique_ptr<Connection> connection, const ConnectOptions& options) {
  Result<ProbeReport> report = ProbeServer(*connection, options);
  if (!report.ok()) return report.status();
  Examination examined{.report = *std::move(report)};
  if (Status s = CheckKeepalives(*connection, options.database, &examined.report); !s.ok())
    return s;
  if (Status looked = ReadClockAndCount(*connection, &examined); !looked.ok()) return looked;
  if (Status s = CheckTablePrivileges(*connection, options, &examined.report); !s.ok()) return s;
  if (!IsFit(examined.report)) return examined;
  if (Status s = CheckForeignBranches(*connection, options.cluster, &examined.report); !s.ok())
    return s;
  CheckStandbys(*connection, options.user, &examined.report);
  examined.trial = Try(std::move(connection), options);
  return examined;
}

}  // namespace assent::adapters::postgres
