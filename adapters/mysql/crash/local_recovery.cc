#include "adapters/mysql/crash/local_recovery.h"

#include <algorithm>
#include <utility>

#include "adapters/common/promotion.h"
#include "adapters/common/text.h"
#include "adapters/mysql/finish/detached.h"
#include "base/mutant.h"

namespace assent::adapters::mysql {
namespace {

constexpr char kMariadbUnidentifiedRemedy[] =
    "do not decide by the visible data, which never includes a prepared branch. If the table can't "
    "be read, fix that. Otherwise search this server's binary log for the name in hexadecimal. If "
    "its XA COMMIT or XA ROLLBACK is there, repeat that statement after SET sql_log_bin = 0. If "
    "only its XA PREPARE is there, this server never committed it: run XA ROLLBACK. If the name is "
    "absent, its application requested the commit, and a 0.4.0 client may have acknowledged it: "
    "run XA COMMIT after SET sql_log_bin = 0, and compare the replicas with this server. First "
    "check the conditions in docs/operations/mariadb-crashes.md, \"Unidentified branches\"";
constexpr char kMysqlUnidentifiedRemedy[] =
    "let the agent read the table, for example by ending DDL that waits for it. If the row is "
    "missing and no other cluster uses this resource name, find the outcome in the transaction's "
    "other databases, finish the branch with XA COMMIT or XA ROLLBACK, and make replication "
    "include the table";
constexpr char kInterruptedRemedy[] =
    "its application requested the commit, which may have been acknowledged: finish it as in "
    "docs/operations/mariadb-crashes.md, \"Interrupted local commits\"";

// Repeats the logged end, and otherwise commits. Returns the error's text, if any.
std::string EndLocal(Connection& connection, const std::string& name, Logged logged) {
  const std::string verb = logged == Logged::kRollback ? "XA ROLLBACK " : "XA COMMIT ";
  const std::string sql = OnlyWhereWritable(
      connection.facts(), verb + LocalXaLiteral(name, connection.options().resource));
  const auto error = IsEnding(logged) ? RunUnlogged(connection, sql) : connection.Run(sql);
  // XAER_NOTA: another agent was first, or a session that this user can't see still has it.
  return !error || error->number == kErXaNota ? "" : verb + "failed: " + TextOf(*error);
}

// A backup can stop local commits between their two phases.
bool AreCommitsBlocked(Connection& connection) {
  const auto answer = connection.Query(
      "SELECT 1 FROM information_schema.processlist WHERE state = 'Waiting for backup lock'");
  const auto* rows = std::get_if<std::vector<Row>>(&answer);
  return rows != nullptr && !rows->empty();
}

// A crash may have removed another server's commit there, and its application may then have
// repeated the work. Replication shows no restart, but the repetition leaves a marker of a later
// run. The age limit is for repetitions without a marker. Returns the obstacle, if any.
std::string CheckInherited(Connection& connection, const CommitMarker& marker, int64_t now) {
  const std::string server = "the server with server_id " + std::to_string(marker.server_id);
  const auto latest = ReadLatestRun(connection, marker.server_id);
  if (const auto* error = std::get_if<SqlError>(&latest)) {
    return "reading assent_names failed: " + TextOf(*error);
  }
  if (std::get<int64_t>(latest) > marker.run && !MutantOn(Mutant::kLaterRunIgnored)) {
    return server + " prepared it, and has since restarted and taken writes";
  }
  // Runs are numbered by the second of their start, so the next one may have the same number.
  if (marker.time <= marker.run) return server + " prepared it in the second in which it started";
  if (marker.time >= now - kInheritedAgeMax.count()) return "";
  return server + " prepared it more than " + std::to_string(kInheritedAgeMax.count()) + " s ago";
}

}  // namespace

void LocalRecovery::RecoverMarked(Connection& connection, const std::string& name,
                                  const CommitMarker& marker, LoggedEndings& log,
                                  Leftover* leftover) {
  const ServerFacts& facts = connection.facts();
  const bool inherited = marker.server_id != facts.server_id;
  const bool of_this_run = !inherited && marker.time > facts.server_started;
  if (of_this_run && leftover->scans <= 1) return;  // Most likely, its session is committing it.
  const auto answer = connection.Query(
      "SELECT UNIX_TIMESTAMP(), COUNT(*) FROM information_schema.processlist WHERE id = " +
      std::to_string(marker.connection_id));
  if (const auto* error = std::get_if<SqlError>(&answer)) {
    leftover->obstacle = "looking for its session failed: " + TextOf(*error);
    return;
  }
  const Row& row = std::get<std::vector<Row>>(answer).at(0);
  if (of_this_run) {
    if (row[1] != "0") return;
    const MonotonicTime now = SystemClock().Now();
    if (!leftover->session_gone_since) leftover->session_gone_since = now;
    if (now < *leftover->session_gone_since + kGrace) return;
  }
  const auto logged = log.Of(connection, name, connection.options().resource);
  if (!logged.ok()) return;
  if (inherited && !IsEnding(*logged)) {
    const auto server_time = static_cast<int64_t>(ToUnsigned(row[0].value_or("")));
    leftover->obstacle = CheckInherited(connection, marker, server_time);
    if (!leftover->obstacle.empty()) return;
  }
  // InnoDB prepares first if the transaction began with a write to a non-transactional table. A
  // restored copy of a replica can also have a transaction that its primary has lost.
  if (!inherited && !of_this_run && *logged == Logged::kNothing) {
    leftover->obstacle = "the end of the binary log lacks its XA PREPARE";
    return;
  }
  leftover->obstacle = EndLocal(connection, name, *logged);
}

void LocalRecovery::Scan(Connection& connection, const Listing& listing, LoggedEndings& log) {
  const std::string& resource = connection.options().resource;
  std::map<std::string, Leftover> leftovers;
  const bool blocked =
      (!listing.markers.empty() || !listing.unidentified.empty()) && AreCommitsBlocked(connection);
  const auto count = [&](const std::string& name) -> Leftover& {
    MutexLock lock(mutex_);
    Leftover& leftover = leftovers[name] = leftovers_[name];
    if (!blocked) leftover.scans = std::min(leftover.scans + 1, kScansBeforeReport);
    leftover.obstacle.clear();
    return leftover;
  };

  std::vector<std::string> interrupted;
  for (const auto& [name, marker] : listing.markers) {
    Leftover& leftover = count(name);
    RecoverMarked(connection, name, marker, log, &leftover);
    if (leftover.obstacle.empty() &&
        SystemClock().Now() > leftover.listed_since + kHeldBeforeReport) {
      leftover.obstacle = "session " + std::to_string(marker.connection_id) + " has not ended it";
    }
    if (leftover.scans < kScansBeforeReport || leftover.obstacle.empty()) continue;
    interrupted.push_back(LocalXaLiteral(name, resource) + " (" + leftover.obstacle + ")");
  }
  // Any of these may be a promoted branch, so only the log can prove its outcome.
  std::vector<std::string> unidentified;
  for (const std::string& name : listing.unidentified.names) {
    const int scans = count(name).scans;
    if (scans <= 1) continue;
    const auto logged = log.Of(connection, name, resource);
    const bool proved = logged.ok() && (IsEnding(*logged) || MutantOn(Mutant::kUnmarkedIsLocal));
    if (proved && EndLocal(connection, name, *logged).empty()) continue;
    if (scans == kScansBeforeReport) unidentified.push_back(LocalXaLiteral(name, resource));
  }

  MutexLock lock(mutex_);
  leftovers_ = std::move(leftovers);
  findings_.clear();
  if (!interrupted.empty()) {
    findings_.push_back({.name = "interrupted local commit",
                         .value = FirstOf(interrupted, kXidsNamedMax),
                         .remedy = kInterruptedRemedy,
                         .urgent = true});
  }
  if (unidentified.empty()) return;
  const bool mariadb = connection.facts().flavour == Flavour::kMariadb;
  findings_.push_back({.name = "unidentified branch",
                       .value = FirstOf(unidentified, kXidsNamedMax) + ": " +
                                listing.unidentified.reason +
                                ", and its commit may have been acknowledged",
                       .remedy = mariadb ? kMariadbUnidentifiedRemedy : kMysqlUnidentifiedRemedy,
                       .urgent = true});
}

std::vector<Finding> LocalRecovery::Findings() const {
  MutexLock lock(mutex_);
  return findings_;
}

bool LocalRecovery::IsAnyLasting(const Unidentified& unidentified) const {
  MutexLock lock(mutex_);
  return std::ranges::any_of(leftovers_, [&](const auto& leftover) {
    return leftover.second.scans > 1 && unidentified.names.contains(leftover.first);
  });
}

}  // namespace assent::adapters::mysql
