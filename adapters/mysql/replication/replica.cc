// A replica of MariaDB or MySQL as a read replica. Positions are GTIDs, which gtid.h compares.
#include "adapters/common/replica.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "adapters/mysql/branch/work_session.h"
#include "adapters/mysql/connection/connection.h"
#include "adapters/mysql/replication/gtid.h"
#include "adapters/mysql/replication/primary.h"

namespace assent::adapters {
namespace mysql {
namespace {

// Each query returns whether the server is read-only, its position, and its history. These
// variables need no privilege; MariaDB's are in "GTID System Variables" of its documentation.
struct GtidQuery {
  const char* of_mariadb;
  const char* of_mysql;
};
constexpr GtidQuery kAskApplied{
    .of_mariadb = "SELECT @@global.read_only, @@global.gtid_slave_pos, ''",
    .of_mysql = "SELECT @@global.read_only, @@global.gtid_executed, ''"};
// A server that no longer assigns GTIDs may still show old ones, which would never advance.
constexpr GtidQuery kAskLogged{
    .of_mariadb =
        "SELECT @@global.read_only, IF(@@global.log_bin, @@global.gtid_binlog_pos, ''),"
        " CONCAT(@@global.gtid_binlog_state, ',', @@global.gtid_slave_pos)",
    .of_mysql =
        "SELECT @@global.read_only,"
        " IF(@@global.log_bin AND @@global.gtid_mode = 'ON', @@global.gtid_executed, ''), ''"};

// Reads one server's position, on a persistent session.
class GtidReader {
 public:
  struct GtidSample {
    bool read_only = false;
    LogPosition place;
  };

  GtidReader(ConnectOptions options, GtidQuery question)
      : options_(std::move(options)), query_(question) {
    options_.connect_timeout = options_.finish_timeout = kReplicaTimeout;
  }

  std::variant<GtidSample, WorkError> Read() {
    if (connection_ == nullptr) {
      auto opened = Connection::Open(options_, Purpose::kFinish);
      if (auto* error = std::get_if<WorkError>(&opened)) return std::move(*error);
      connection_ = std::get<std::unique_ptr<Connection>>(std::move(opened));
      flavour_ = connection_->facts().flavour;
    }
    const auto answer =
        connection_->Query(flavour_ == Flavour::kMariadb ? query_.of_mariadb : query_.of_mysql);
    if (const auto* error = std::get_if<SqlError>(&answer)) {
      Close();
      return ToWorkError(*error, "reading GTIDs");
    }
    const Row& row = std::get<std::vector<Row>>(answer).at(0);
    GtidSample told{
        .read_only = !IsOff(row.at(0).value_or("")),
        .place = {.position = row.at(1).value_or(""), .history = row.at(2).value_or("")}};
    std::erase(told.place.position, '\n');  // MySQL breaks long sets of GTIDs into lines.
    return told;
  }
  // The next connection may reach another server.
  void Close() { connection_.reset(); }
  Flavour flavour() const { return flavour_; }  // Of the server that was connected last.

 private:
  ConnectOptions options_;
  const GtidQuery query_;
  std::unique_ptr<Connection> connection_;
  Flavour flavour_ = Flavour::kMysql;
};

class MysqlReplica final : public Replica {
 public:
  MysqlReplica(ConnectOptions primary, ConnectOptions replica)
      : options_(std::move(replica)),
        primary_(std::move(primary), kAskLogged),
        replica_(options_, kAskApplied) {
    options_.connect_timeout = kReplicaTimeout;
    // No vote on a replica has evidence. Without a configured identity, a session would look for
    // the identity table, and might create it on the replica.
    options_.identity = "replica";
  }

  std::variant<std::unique_ptr<WorkSession>, WorkError> OpenReadSession() override {
    // Not the resource's FinishMemory, which would mistake this server for the primary's successor.
    auto opened = MysqlWorkSession::Open(options_, std::make_shared<FinishMemory>(), sessions_);
    if (auto* error = std::get_if<WorkError>(&opened)) return std::move(*error);
    return std::unique_ptr<WorkSession>(
        std::get<std::unique_ptr<MysqlWorkSession>>(std::move(opened)));
  }

  std::variant<std::unique_ptr<Snapshot>, WorkError> TakeSnapshot(
      std::chrono::milliseconds limit) override {
    return MakeMysql(options_)->TakeSnapshot(limit, /*of_primary=*/false);
  }

  std::variant<LogPosition, ReplicaProblem> Replayed() override {
    auto read = replica_.Read();
    if (const auto* error = std::get_if<WorkError>(&read)) return ProblemOfReplica(*error);
    auto& told = std::get<GtidReader::GtidSample>(read);
    if (told.read_only) return std::move(told.place);
    replica_.Close();
    return ReplicaProblem{
        .needs_operator = true,
        .found = "it is writable, so it may have diverged from the primary",
        .remedy =
            "set read_only = 1 there if it is a replica of the resource's primary, or "
            "remove it from `replicas`"};
  }

  std::variant<LogPosition, ReplicaProblem> Written() override {
    auto read = primary_.Read();
    if (const auto* error = std::get_if<WorkError>(&read)) return ProblemOfPrimary(*error);
    auto& told = std::get<GtidReader::GtidSample>(read);
    if (told.read_only) {  // After a switchover it may lag itself.
      primary_.Close();
      return ProblemOfPrimary({.cause = Cause::kNotPrimary, .detail = "it is read-only"});
    }
    if (!told.place.position.empty()) return std::move(told.place);
    return ReplicaProblem{
        .found = "the primary has no GTIDs, which are needed to measure replica lag",
        .remedy =
            "enable log_bin on the primary, and on MySQL set gtid_mode = ON; replicas "
            "are used after its next write"};
  }

  std::optional<ReplicaProblem> WhyNotReplica(const LogPosition& replayed,
                                              const LogPosition& written) override {
    if (replica_.flavour() == primary_.flavour() &&
        IsReplicatedFrom(primary_.flavour(), replayed.position, written.position,
                         written.history)) {
      return std::nullopt;
    }
    Disconnect();
    constexpr size_t kShownMax = 200;
    return ReplicaProblem{
        .needs_operator = true,
        .found = "it has replicated nothing, or from another server: its GTIDs are '" +
                 replayed.position.substr(0, kShownMax) + "', the primary's are '" +
                 written.position.substr(0, kShownMax) + "'",
        .remedy = "make it a replica of the resource's primary, or remove it from `replicas`"};
  }

  void Disconnect() override {
    primary_.Close();
    replica_.Close();
  }

  bool Includes(const std::string& replayed, const std::string& written) const override {
    return HasAll(primary_.flavour(), replayed, written);
  }

 private:
  ConnectOptions options_;  // Of the replica.
  GtidReader primary_;
  GtidReader replica_;
  const std::shared_ptr<MysqlWorkSession::Shared> sessions_ =
      std::make_shared<MysqlWorkSession::Shared>();
};

}  // namespace
}  // namespace mysql

std::unique_ptr<Replica> MakeMysqlReplica(ConnectOptions primary, ConnectOptions replica) {
  return std::make_unique<mysql::MysqlReplica>(std::move(primary), std::move(replica));
}

}  // namespace assent::adapters
