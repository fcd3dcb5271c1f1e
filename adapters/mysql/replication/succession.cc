#include "adapters/mysql/replication/succession.h"

#include <algorithm>
#include <utility>

#include "adapters/mysql/replication/gtid.h"

namespace assent::adapters::mysql {
namespace {

constexpr char kAccept[] = "restart the agent to accept this server as it is";

std::string WithoutGtids(const std::string& before, const std::string& now) {
  return "the resource was on " + before + " and is now on " + now +
         ", which without GTIDs can't be checked for missing prepared branches: point the resource "
         "back or, if none is missing, " +
         kAccept + ". With gtid_mode=ON on both servers the agent checks this automatically";
}

std::string Lacking(const std::string& before, const std::string& now, const std::string& missing,
                    const std::string& branches) {
  constexpr size_t kShownMax = 300;
  return "the resource was on " + before + " and is now on " + now + ", which lacks " +
         missing.substr(0, kShownMax) + (missing.size() > kShownMax ? "..." : "") +
         (branches.empty() ? "" : ", including the prepared " + branches) +
         ": replicate these from the old server, and the agent resumes automatically; or, to "
         "discard them, " +
         kAccept;
}

}  // namespace

void Succession::Prepared(const std::string& gtid, const Gid& gid) {
  if (gtid.empty()) return;
  MutexLock lock(mutex_);
  if (uuid_.empty()) return;
  ++changes_;
  prepared_.push_back({.gtid = gtid, .gid = gid});
  if (prepared_.size() > kPreparedMax) prepared_.pop_front();
}

void Succession::Executed(const ServerFacts& facts, const std::string& gtids) {
  MutexLock lock(mutex_);
  if (uuid_ != facts.server_uuid || gtids.empty() || gtids == executed_) return;
  ++changes_;
  executed_ = gtids;
}

bool Succession::MayHaveReplica(Connection& connection) {
  // The subquery fails without PROCESS, which the process list needs to show other users.
  const auto asked = connection.Query(
      "SELECT COUNT(*), (SELECT COUNT(*) FROM information_schema.innodb_cmp) FROM "
      "information_schema.processlist WHERE command LIKE 'Binlog Dump%' LIMIT 1");
  const auto* rows = std::get_if<std::vector<Row>>(&asked);
  if (rows == nullptr) return true;
  MutexLock lock(mutex_);
  if (rows->at(0)[0] != "0") replicated_uuid_ = connection.facts().server_uuid;
  return replicated_uuid_ == connection.facts().server_uuid;
}

std::variant<std::optional<std::string>, SqlError> Succession::WhyNot(Connection& connection,
                                                                      int retries) {
  const std::string& here = connection.facts().server_uuid;
  std::string before, wanted;
  std::deque<PreparedGtid> prepared;
  uint64_t changes = 0;
  {
    MutexLock lock(mutex_);
    if (uuid_ == here) return std::nullopt;
    changes = changes_;
    before = uuid_;
    wanted = executed_;
    prepared = prepared_;
  }
  for (const PreparedGtid& one : prepared) wanted += "," + one.gtid;
  // For the first server, `wanted` is empty.
  auto asked = connection.Query(ExecutedGtidsQuery(Flavour::kMysql) + ", GTID_SUBTRACT('" + wanted +
                                "', @@global.gtid_executed)");
  if (auto* error = std::get_if<SqlError>(&asked)) return std::move(*error);
  const Row& row = std::get<std::vector<Row>>(asked).at(0);
  std::string executed = row[0].value_or("");
  std::string missing = row[1].value_or("");
  std::erase(missing, '\n');  // MySQL breaks long sets of GTIDs into lines.
  if (!before.empty() && (wanted.empty() || executed.empty())) return WithoutGtids(before, here);
  if (!missing.empty()) {
    constexpr size_t kNamedMax = 5;
    std::string branches;
    size_t count = 0;
    for (const PreparedGtid& one : prepared) {
      if (InExecuted(one.gtid, missing) != Received::kYes || ++count > kNamedMax) continue;
      branches += (branches.empty() ? "" : ", ") + ToString(one.gid);
    }
    if (count > kNamedMax) branches += " and " + std::to_string(count - kNamedMax) + " more";
    return Lacking(before, here, missing, branches);
  }
  {
    MutexLock lock(mutex_);
    if (changes_ == changes) {
      ++changes_;
      if (!before.empty()) predecessors_.push_back(before);
      uuid_ = here;
      executed_ = std::move(executed);
      return std::nullopt;
    }
  }
  // Meanwhile another session has accepted a server, or has seen new transactions on the old one.
  if (retries > 0) return WhyNot(connection, retries - 1);
  return "the resource is now on " + here + ", but " + before +
         " still commits transactions: stop the writes to the old server";
}

bool Succession::IsServer(const std::string& uuid) const {
  MutexLock lock(mutex_);
  return uuid_.empty() || uuid_ == uuid;
}

std::vector<std::string> Succession::Predecessors() const {
  MutexLock lock(mutex_);
  return predecessors_;
}

bool Succession::HasFollowed(const std::string& uuid, const std::string& before) const {
  MutexLock lock(mutex_);
  return uuid_ == uuid &&
         std::find(predecessors_.begin(), predecessors_.end(), before) != predecessors_.end();
}

}  // namespace assent::adapters::mysql
