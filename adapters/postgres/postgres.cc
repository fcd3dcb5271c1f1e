// The PostgreSQL resource manager: opens sessions and identifies the database.
#include "adapters/common/current_server.h"
#include "adapters/postgres/branch/order_guard.h"
#include "adapters/postgres/branch/snapshot.h"
#include "adapters/postgres/branch/work_session.h"
#include "adapters/postgres/connection/connection.h"
#include "adapters/postgres/connection/sql_session.h"
#include "adapters/postgres/doctor/examine.h"
#include "adapters/postgres/doctor/probe.h"
#include "adapters/postgres/doctor/setup.h"
#include "adapters/postgres/finish/finish_session.h"
#include "adapters/postgres/finish/inspect.h"
#include "adapters/postgres/finish/one_phase.h"
#include "adapters/postgres/sql/wal_access.h"

namespace assent::adapters {
namespace postgres {
namespace {

Status ToStatus(const WorkError& error) {
  switch (error.cause) {
    case Cause::kPermission:
      return PermissionDenied(error.detail);
    case Cause::kConfiguration:
      return FailedPrecondition(error.detail);
    default:
      return Unavailable(error.detail);
  }
}

class PostgresResource final : public ResourceManager {
 public:
  explicit PostgresResource(ConnectOptions options) : options_(std::move(options)) {
    options_.current_server = std::make_shared<CurrentServer>();
  }

  std::variant<std::unique_ptr<WorkSession>, WorkError> OpenWorkSession() override {
    Freshness freshness(sessions_);
    auto opened = Connection::Open(options_, Purpose::kWork);
    if (auto* error = std::get_if<WorkError>(&opened)) return *error;
    auto connection = std::get<std::unique_ptr<Connection>>(std::move(opened));
    auto facts = connection->Facts();
    auto error = WhyUnfit(facts);
    if (error) return *error;
    if (auto failure = freshness.Learn(*connection, std::get<ServerFacts>(facts)))
      return FactsError(*failure);
    return std::make_unique<PostgresWorkSession>(options_, std::move(connection),
                                                 std::get<ServerFacts>(facts), positions_,
                                                 std::move(freshness));
  }

  std::variant<std::unique_ptr<FinishSession>, WorkError> OpenFinishSession() override {
    auto opened = Connection::Open(options_, Purpose::kFinish);
    if (auto* error = std::get_if<WorkError>(&opened)) return *error;
    return std::make_unique<PostgresFinishSession>(
        options_, std::get<std::unique_ptr<Connection>>(std::move(opened)), positions_);
  }

  Result<std::string> Identity() override {
    ConnectOptions limited = options_;
    limited.finish_timeout = limited.connect_timeout;
    auto opened = Connection::Open(limited, Purpose::kFinish);
    options_.current_server->set_refuses_logins(std::holds_alternative<WorkError>(opened));
    if (auto* error = std::get_if<WorkError>(&opened)) return ToStatus(*error);
    auto facts = std::get<std::unique_ptr<Connection>>(opened)->Facts();
    if (auto* failure = std::get_if<Failure>(&facts)) return ToStatus(FactsError(*failure));
    return ToString(std::get<ServerFacts>(facts).identity);
  }

  Result<ProbeReport> Probe() override {
    // A finish session is bounded by finish_timeout, whereas a work session may wait forever.
    auto opened = Connection::Open(options_, Purpose::kFinish);
    if (auto* error = std::get_if<WorkError>(&opened)) return ToStatus(*error);
    return ProbeServer(*std::get<std::unique_ptr<Connection>>(opened), options_);
  }

  Result<std::vector<branch::Inspection>> Inspect(const InspectRequest& request) override {
    ConnectOptions limited = options_;
    limited.connect_timeout = limited.finish_timeout = request.limit;
    auto opened = Connection::Open(limited, Purpose::kFinish);
    if (auto* error = std::get_if<WorkError>(&opened)) return ToStatus(*error);
    if (request.one_phase)
      return ReadOnePhaseOutcomes(*std::get<std::unique_ptr<Connection>>(opened), request);
    return postgres::Inspect(*std::get<std::unique_ptr<Connection>>(opened), limited, *positions_,
                             request);
  }

  Result<std::string> Position(std::chrono::milliseconds limit) override {
    ConnectOptions limited = options_;
    limited.connect_timeout = limited.finish_timeout = limit;
    auto opened = Connection::Open(limited, Purpose::kFinish);
    if (auto* error = std::get_if<WorkError>(&opened)) return ToStatus(*error);
    Connection& connection = *std::get<std::unique_ptr<Connection>>(opened);
    const auto facts = connection.Facts();
    if (const auto* failure = std::get_if<Failure>(&facts)) return ToStatus(FactsError(*failure));
    if (!connection.reads_wal()) {
      return FailedPrecondition(
          std::string(
              "the server reports no WAL position, so it can't be restored to a backup point: ") +
          kWalRemedy);
    }
    // This fails on a standby. Every later commit is written after this position.
    const auto told = connection.Run(
        "SELECT 'lsn=' || lsn || ' timeline=' ||"
        " ('x' || substr(pg_walfile_name(lsn), 1, 8))::bit(32)::int"
        " FROM pg_current_wal_insert_lsn() lsn");
    if (const auto* failure = std::get_if<Failure>(&told)) return Unavailable(failure->Text());
    return std::string(std::get<PgResult>(told).Text(0, 0));
  }

  std::variant<std::unique_ptr<Snapshot>, WorkError> TakeSnapshot(std::chrono::milliseconds limit,
                                                                  bool of_primary) override {
    ConnectOptions limited = options_;
    limited.connect_timeout = limited.finish_timeout = limited.statement_timeout = limit;
    return postgres::TakeSnapshot(limited, of_primary);
  }

  Result<Examination> Examine() override {
    ConnectOptions limited = options_;
    limited.connect_timeout = limited.finish_timeout = limited.examine_timeout;
    auto opened = Connection::Open(limited, Purpose::kFinish);
    if (auto* error = std::get_if<WorkError>(&opened)) {
      const bool of_database = error->detail.find(" 3D000: ") != std::string::npos ||
                               error->detail.find(" 42501: ") != std::string::npos;
      auto examined = of_database ? ExamineWithoutDatabase(limited) : std::nullopt;
      if (examined) return *std::move(examined);
      return ToStatus(*error);
    }
    return postgres::Examine(std::get<std::unique_ptr<Connection>>(std::move(opened)), limited);
  }

  Result<std::unique_ptr<OrderGuard>> OpenOrderGuard() override {
    ConnectOptions limited = options_;
    limited.finish_timeout = limited.connect_timeout;
    auto opened = Connection::Open(limited, Purpose::kFinish);
    if (auto* error = std::get_if<WorkError>(&opened)) return ToStatus(*error);
    return std::unique_ptr<OrderGuard>(std::make_unique<PostgresOrderGuard>(
        std::get<std::unique_ptr<Connection>>(std::move(opened)), options_.user));
  }

  Result<std::unique_ptr<SqlSession>> OpenSqlSession() override {
    auto opened = postgres::OpenSqlSession(options_);
    if (auto* error = std::get_if<WorkError>(&opened)) return ToStatus(*error);
    return std::get<std::unique_ptr<SqlSession>>(std::move(opened));
  }

 private:
  WorkError FactsError(const Failure& failure) const {
    return {.cause = failure.code == "42501" ? Cause::kPermission : Cause::kUnavailable,
            .code = failure.code,
            .detail = "identity of " + options_.resource + ": " + failure.Text(),
            .session_lost = true};
  }

  std::optional<WorkError> WhyUnfit(const Outcome<ServerFacts>& facts) const {
    if (auto* failure = std::get_if<Failure>(&facts)) return FactsError(*failure);
    const ServerFacts& server = std::get<ServerFacts>(facts);
    if (server.version < kVersionMin) {
      return WorkError{.cause = Cause::kConfiguration,
                       .detail = options_.resource + ": server version " +
                                 std::to_string(server.version) +
                                 "; PostgreSQL 13 or later is required",
                       .session_lost = true};
    }
    if (server.in_recovery) {
      return WorkError{.cause = Cause::kNotPrimary,
                       .detail = options_.resource + ": " + options_.host +
                                 " is a standby: use the primary's address",
                       .session_lost = true};
    }
    return std::nullopt;
  }

  ConnectOptions options_;
  // Sessions may outlive this object.
  const std::shared_ptr<VotePositions> positions_ = std::make_shared<VotePositions>();
  const std::shared_ptr<Freshness::Shared> sessions_ = std::make_shared<Freshness::Shared>();
};

}  // namespace
}  // namespace postgres

std::unique_ptr<ResourceManager> MakePostgres(ConnectOptions options) {
  return std::make_unique<postgres::PostgresResource>(std::move(options));
}

}  // namespace assent::adapters
