#include "adapters/mysql/crash/replica_check.h"

#include <algorithm>
#include <vector>

#include "adapters/common/replica.h"
#include "adapters/common/text.h"
#include "adapters/mysql/finish/listing.h"
#include "adapters/mysql/replication/gtid.h"

namespace assent::adapters::mysql {
namespace {

constexpr int kBlockedSamplesMin = 10;
constexpr int kXidProbesMax = 100;  // For each sample.

constexpr char kReplicaStatus[] =
    "SELECT variable_name, variable_value FROM information_schema.global_status"
    " WHERE variable_name = 'SLAVES_RUNNING' OR variable_name LIKE 'INNODB_ROW_LOCK%'"
    " OR variable_name LIKE 'COM_ST%SLAVE%'"
    " UNION ALL SELECT 'TIMEOUT', @@global.innodb_lock_wait_timeout"
    " UNION ALL SELECT 'RECEIVERS', COUNT(*) FROM information_schema.processlist"
    " WHERE command = 'Slave_IO'";

Result<std::map<std::string, uint64_t>> ReadReplicaStatus(Connection& replica) {
  const auto answer = replica.Query(kReplicaStatus);
  if (const auto* error = std::get_if<SqlError>(&answer)) return Unavailable(TextOf(*error));
  std::map<std::string, uint64_t> status;
  for (const Row& row : std::get<std::vector<Row>>(answer)) {
    status[row[0].value_or("")] = ToUnsigned(row[1].value_or(""));
  }
  return status;
}

Result<std::string> SingleValue(Connection& connection, const std::string& sql) {
  const auto answer = connection.Query(sql);
  if (const auto* error = std::get_if<SqlError>(&answer)) return Unavailable(TextOf(*error));
  return std::get<std::vector<Row>>(answer).at(0)[0].value_or("");
}

// Unlike XA RECOVER, this also finds a branch that is logged but still being prepared.
bool IsUnknownTo(Connection& connection, const std::string& xid) {
  const auto answers =
      connection.QueryEach({"XA START " + xid, "XA END " + xid, "XA ROLLBACK " + xid});
  const bool failed = std::holds_alternative<SqlError>(answers.back());
  if (failed && answers.size() > 1) connection.MarkLost();
  return !failed;
}

}  // namespace

ReplicaCheck::ReplicaCheck(const ConnectOptions& primary, const ReplicaAddress& replica)
    : address_(replica.name), primary_{primary} {
  primary_.options.connect_timeout = primary_.options.finish_timeout = kReplicaTimeout;
  replica_.options = primary_.options;
  replica_.options.host = replica.host;
  replica_.options.port = replica.port;
  replica_.options.current_server = nullptr;
}

Status ReplicaCheck::Server::Connect() {
  const auto now = std::chrono::steady_clock::now();
  if (connection != nullptr && connection->Idle() != nullptr && now < reconnect_at) return Ok();
  auto opened = Connection::Open(options, Purpose::kFinish);
  if (const auto* error = std::get_if<WorkError>(&opened)) return Unavailable(error->detail);
  connection = std::get<std::unique_ptr<Connection>>(std::move(opened));
  reconnect_at = now + kMonitorSessionMax;
  return Ok();
}

std::optional<Finding> ReplicaCheck::Run() {
  const Status sampled = Sample();
  std::vector<std::string> xids;
  for (const auto& [xid, suspect] : suspects_) {
    if (suspect.reported) xids.push_back(xid);
  }
  // If a branch's locks have stopped the replica, that branch is the more exact finding.
  if (stopped_ && (xids.empty() || blocked_samples_ < kBlockedSamplesMin)) {
    return Finding{
        .name = "replication stopped on " + address_,
        .value = "its SQL thread has ended, and no STOP REPLICA was seen",
        .remedy =
            "do not promote this replica yet. SHOW REPLICA STATUS gives the error, and names the "
            "branch of an XA statement; see docs/operations/mariadb-crashes.md, \"Stopped "
            "replicas\"",
        .urgent = true};
  }
  if (!xids.empty()) {
    return Finding{
        .name = "prepared only on replica " + address_,
        .value = FirstOf(xids, kXidsNamedMax),
        .remedy =
            "do not promote this replica yet. If XA PREPARE is a branch's last event in the "
            "primary's binary log, a crash has rolled it back there: on every replica, run SET "
            "sql_log_bin = 0, XA ROLLBACK and START REPLICA. For the other cases, see "
            "docs/operations/mariadb-crashes.md, \"Branches that only replicas have\"",
        .urgent = true};
  }
  if (sampled.ok()) return std::nullopt;
  return Finding{.name = "prepared branches on " + address_,
                 .value = "not checked: " + sampled.message(),
                 .remedy =
                     "check that this address leads to a replica and that the agent can log in "
                     "there, or remove it from the resource's configuration"};
}

Status ReplicaCheck::Sample() {
  stopped_ = false;
  if (Status connected = replica_.Connect(); !connected.ok()) return connected;
  Connection& replica = *replica_.connection;
  if (replica.facts().flavour != Flavour::kMariadb) return Ok();
  // Before the listing, so that a branch that has ended by this position is not in it.
  const auto applied = SingleValue(replica, "SELECT @@global.gtid_slave_pos");
  if (!applied.ok()) return applied.status();
  auto listed = ListOwnXids(replica);
  if (!listed.ok()) return listed.status();
  std::erase_if(suspects_, [&](const auto& suspect) { return !listed->contains(suspect.first); });
  for (const std::string& xid : *listed) {
    if (listed_.contains(xid)) suspects_.try_emplace(xid);
  }
  listed_ = *std::move(listed);
  auto read = ReadReplicaStatus(replica);
  if (!read.ok()) return read.status();
  auto& status = *read;
  if (instance_ != replica.facts().instance) earlier_waits_ms_ = 0;
  instance_ = replica.facts().instance;
  if (status["SLAVES_RUNNING"] == 0 && IsPrimary(replica.facts())) {
    // It was promoted, so its lock waits are the applications'.
    suspects_.clear();
    applier_ = {};
    blocked_samples_ = 0;
    earlier_waits_ms_ = status["INNODB_ROW_LOCK_TIME"];
    return Unavailable("this server is the primary");
  }
  applier_.Observe({.instance = replica.facts().instance,
                    .applying = status["SLAVES_RUNNING"] > 0,
                    .receiving = status["RECEIVERS"] > 0,
                    .starts = status["COM_START_SLAVE"] + status["COM_START_ALL_SLAVES"],
                    .stops = status["COM_STOP_SLAVE"] + status["COM_STOP_ALL_SLAVES"]});
  stopped_ = applier_.HasFailed();
  const bool blocked = IsBlocked(*applied, std::move(status));
  if (suspects_.empty()) return Ok();

  if (Status asked = AskPrimary(); !asked.ok()) return asked;
  for (auto& [xid, suspect] : suspects_) {
    if (suspect.ended_by && (blocked || HasAll(Flavour::kMariadb, *applied, *suspect.ended_by))) {
      suspect.reported = true;
    }
  }
  return Ok();
}

Status ReplicaCheck::ConnectToPrimary() {
  if (Status connected = primary_.Connect(); !connected.ok()) return connected;
  Status writable = RequirePrimary(WhyNotPrimary(*primary_.connection));
  // The next connection may reach the new primary.
  if (!writable.ok()) primary_.connection->MarkLost();
  return writable;
}

// Cloned hosts that start in the same second have equal instances, but not equal server ids.
bool ReplicaCheck::IsPrimary(const ServerFacts& server) {
  if (!ConnectToPrimary().ok()) return false;
  const ServerFacts& primary = primary_.connection->facts();
  return server.instance == primary.instance && server.server_id == primary.server_id;
}

Status ReplicaCheck::AskPrimary() {
  if (Status connected = ConnectToPrimary(); !connected.ok()) return connected;
  Connection& primary = *primary_.connection;
  const auto prepared = ListOwnXids(primary);
  if (!prepared.ok()) return prepared.status();
  std::vector<Suspect*> ended;
  int probes = 0;
  for (auto& [xid, suspect] : suspects_) {
    if (prepared->contains(xid)) {
      suspect = {};
    } else if (!suspect.ended_by && ++probes <= kXidProbesMax && IsUnknownTo(primary, xid)) {
      ended.push_back(&suspect);
    }
  }
  const auto position = SingleValue(primary, "SELECT @@global.gtid_binlog_pos");
  if (!position.ok()) return position.status();
  for (Suspect* suspect : ended) suspect->ended_by = *position;
  return Ok();
}

// A replica that waits for the branch's locks never reaches the position that would be proof.
bool ReplicaCheck::IsBlocked(const std::string& applied, std::map<std::string, uint64_t> status) {
  const uint64_t waits_ms = status["INNODB_ROW_LOCK_TIME"];
  if (waits_ms < earlier_waits_ms_) earlier_waits_ms_ = 0;  // The counter was reset.
  bool waits = status["INNODB_ROW_LOCK_CURRENT_WAITS"] > 0;
  if (status["SLAVES_RUNNING"] == 0) {
    // It may have stopped because a wait expired. The server's count can be slightly short.
    waits = std::min(status["INNODB_ROW_LOCK_TIME_MAX"], waits_ms - earlier_waits_ms_) >
            status["TIMEOUT"] * 900;
  } else if (!waits && (suspects_.empty() || applied != blocked_at_)) {
    earlier_waits_ms_ = waits_ms;
  }
  if (std::exchange(blocked_at_, applied) != applied) blocked_samples_ = 0;
  if (waits) blocked_samples_ = std::min(blocked_samples_ + 1, kBlockedSamplesMin);
  return blocked_samples_ == kBlockedSamplesMin;
}

}  // namespace assent::adapters::mysql
