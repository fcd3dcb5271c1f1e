// A hot standby as a read replica. The functions are those of PostgreSQL's manual, "System
// Administration Functions"; what a standby allows is in its chapter "Hot Standby"
// (https://postgresql.org/docs/13/hot-standby.html).
#include <memory>
#include <string>
#include <utility>

#include "adapters/common/replica.h"
#include "adapters/postgres/branch/work_session.h"
#include "adapters/postgres/connection/connection.h"
#include "adapters/postgres/sql/wal_access.h"

namespace assent::adapters {
namespace postgres {
namespace {

// A promoted standby still reports the position at which its replay ended.
constexpr char kAskReplayed[] =
    "SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() END";

// Standbys receive only flushed WAL. The background flush writes only whole pages
// (XLogBackgroundFlush in xlog.c), and so may stop inside a record, a position that no standby can
// reach until the next commit. This statement then assigns a transaction id: its commit does not
// wait, and causes the rest to be flushed. The longest page header has 40 bytes.
constexpr char kAskFlushed[] =
    "SELECT lsn, CASE WHEN (lsn - '0/0'::pg_lsn) % current_setting('wal_block_size')::int = 0"
    " AND pg_current_wal_insert_lsn() - lsn > 40 THEN pg_current_xact_id() END"
    " FROM pg_current_wal_flush_lsn() lsn";

constexpr char kNoStandby[] = "it is not a standby: it was promoted, or never was one";
constexpr char kMakeStandby[] =
    "make it a standby of the resource's primary (pg_basebackup -R), or remove it from `replicas`";

WorkError QueryError(const Failure& failure) {
  return {.cause = failure.code == "42501" ? Cause::kPermission : Cause::kUnavailable,
          .code = failure.code,
          .detail = failure.Text(),
          .session_lost = true};
}

ReplicaProblem NoWalPosition(const std::string& server) {
  return {
      .needs_operator = true,
      .found =
          server +
          " reports no WAL position, so the replica's lag is unknown and reads go to the primary",
      .remedy = std::string("remove it from `replicas`, or ") + kWalRemedy};
}

// Reads one server's position, on a persistent session. `history` is the system identifier.
class LsnReader {
 public:
  LsnReader(ConnectOptions options, const char* question)
      : options_(std::move(options)), question_(question) {
    options_.connect_timeout = options_.finish_timeout = kReplicaTimeout;
  }

  std::variant<LogPosition, WorkError> Read() {
    refused_ = false;
    if (connection_ == nullptr) {
      auto opened = Connection::Open(options_, Purpose::kFinish);
      if (auto* error = std::get_if<WorkError>(&opened)) return std::move(*error);
      connection_ = std::get<std::unique_ptr<Connection>>(std::move(opened));
      const auto facts = connection_->Facts();
      if (const auto* failure = std::get_if<Failure>(&facts)) return GiveUp(*failure);
      system_ = std::get<ServerFacts>(facts).identity.system;
    }
    if (!connection_->reads_wal()) {
      refused_ = true;
      return GiveUp({});
    }
    const auto told = connection_->Run(question_);
    if (const auto* failure = std::get_if<Failure>(&told)) {
      // A standby also returns 55000 for the primary's query.
      refused_ = IsFunctionRefused(failure->code) && failure->code != "55000";
      return GiveUp(*failure);
    }
    return LogPosition{.position = std::string(std::get<PgResult>(told).Text(0, 0)),
                       .history = system_};
  }
  // The last Read failed because the server refuses the WAL functions.
  bool refused() const { return refused_; }
  // The next connection may reach another server.
  void Close() { connection_.reset(); }

 private:
  WorkError GiveUp(const Failure& failure) {
    Close();
    return QueryError(failure);
  }

  ConnectOptions options_;
  const char* const question_;
  std::unique_ptr<Connection> connection_;
  std::string system_;
  bool refused_ = false;
};

class PostgresReplica final : public Replica {
 public:
  PostgresReplica(ConnectOptions primary, ConnectOptions replica)
      : options_(std::move(replica)),
        primary_(std::move(primary), kAskFlushed),
        standby_(options_, kAskReplayed) {
    options_.connect_timeout = kReplicaTimeout;
  }

  std::variant<std::unique_ptr<WorkSession>, WorkError> OpenReadSession() override {
    Freshness freshness(sessions_);
    auto opened = Connection::Open(options_, Purpose::kWork);
    if (auto* error = std::get_if<WorkError>(&opened)) return std::move(*error);
    auto connection = std::get<std::unique_ptr<Connection>>(std::move(opened));
    const auto facts = connection->Facts();
    if (const auto* failure = std::get_if<Failure>(&facts)) return QueryError(*failure);
    // This is also what keeps the session from preparing anything.
    if (!std::get<ServerFacts>(facts).in_recovery) {
      return WorkError{.cause = Cause::kUnavailable, .detail = kNoStandby, .session_lost = true};
    }
    if (auto failure = freshness.Learn(*connection, std::get<ServerFacts>(facts)))
      return QueryError(*failure);
    return std::make_unique<PostgresWorkSession>(options_, std::move(connection),
                                                 std::get<ServerFacts>(facts),
                                                 /*positions=*/nullptr, std::move(freshness));
  }

  std::variant<std::unique_ptr<Snapshot>, WorkError> TakeSnapshot(
      std::chrono::milliseconds limit) override {
    return MakePostgres(options_)->TakeSnapshot(limit, /*of_primary=*/false);
  }

  std::variant<LogPosition, ReplicaProblem> Replayed() override {
    auto read = standby_.Read();
    if (standby_.refused()) return NoWalPosition("the replica");
    if (const auto* error = std::get_if<WorkError>(&read)) return ProblemOfReplica(*error);
    if (!std::get<LogPosition>(read).position.empty())
      return std::get<LogPosition>(std::move(read));
    standby_.Close();
    return ReplicaProblem{.needs_operator = true, .found = kNoStandby, .remedy = kMakeStandby};
  }

  std::variant<LogPosition, ReplicaProblem> Written() override {
    auto read = primary_.Read();
    if (primary_.refused()) return NoWalPosition("the primary");
    if (const auto* error = std::get_if<WorkError>(&read)) return ProblemOfPrimary(*error);
    return std::get<LogPosition>(std::move(read));
  }

  std::optional<ReplicaProblem> WhyNotReplica(const LogPosition& replayed,
                                              const LogPosition& written) override {
    std::string found;
    if (replayed.history != written.history) {
      found = "it is a standby of another server: its system identifier is " + replayed.history +
              ", the primary's " + written.history;
    } else if (!Includes(written.position, replayed.position)) {
      found = "it has replayed up to " + replayed.position + ", and the primary's log ends at " +
              written.position + ": it has followed another primary";
    } else {
      return std::nullopt;
    }
    Disconnect();
    return ReplicaProblem{
        .needs_operator = true, .found = std::move(found), .remedy = kMakeStandby};
  }

  void Disconnect() override {
    primary_.Close();
    standby_.Close();
  }

  bool Includes(const std::string& replayed, const std::string& written) const override {
    return LsnOf(replayed) >= LsnOf(written);
  }

 private:
  ConnectOptions options_;  // The standby's options.
  LsnReader primary_;
  LsnReader standby_;
  const std::shared_ptr<Freshness::Shared> sessions_ = std::make_shared<Freshness::Shared>();
};

}  // namespace
}  // namespace postgres

std::unique_ptr<Replica> MakePostgresReplica(ConnectOptions primary, ConnectOptions replica) {
  return std::make_unique<postgres::PostgresReplica>(std::move(primary), std::move(replica));
}

}  // namespace assent::adapters
