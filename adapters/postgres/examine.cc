#include "adapters/postgres/examine.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <variant>

#include "adapters/common/diagnosis.h"
#include "adapters/common/trial.h"
#include "adapters/postgres/probe.h"
#include "adapters/postgres/replication_check.h"
#include "adapters/postgres/setup.h"

namespace assent::adapters::postgres {
namespace {

// What is prepared, of whatever program and database: all share the slots.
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

// A transaction without any work can be prepared, and takes a slot like any other.
Trial Try(std::unique_ptr<Connection> session, const ConnectOptions& options) {
  const std::string literal = PostgresTrialLiteral(NewTrial(options.cluster, options.resource));
  return Carry({.prepare =
                    [&] {
                      const Answers told =
                          session->RunPrepare("BEGIN; PREPARE TRANSACTION " + literal);
                      return told.failure ? Unavailable(told.failure->Text()) : Ok();
                    },
                .reconnect =
                    [&] {
                      session.reset();
                      auto opened = Connection::Open(options, Purpose::kFinish);
                      if (auto* error = std::get_if<WorkError>(&opened))
                        return Unavailable(error->detail);
                      session = std::get<std::unique_ptr<Connection>>(std::move(opened));
                      return Ok();
                    },
                .find =
                    [&] {
                      const auto listed =
                          session->Run("SELECT FROM pg_prepared_xacts WHERE gid = " + literal);
                      if (auto* failure = std::get_if<Failure>(&listed))
                        return Unavailable(failure->Text());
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
  if (Status looked = ReadClockAndCount(*connection, &examined); !looked.ok()) return looked;
  if (Status s = CheckTablePrivileges(*connection, options, &examined.report); !s.ok()) return s;
  if (!IsFit(examined.report)) return examined;
  CheckStandbys(*connection, options.user, &examined.report);
  examined.trial = Try(std::move(connection), options);
  return examined;
}

}  // namespace assent::adapters::postgres
