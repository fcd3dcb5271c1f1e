#include "adapters/mysql/replication/gtid.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "adapters/common/own_vote_evidence.h"
#include "adapters/common/text.h"
#include "base/concat.h"

namespace assent::adapters::mysql {
namespace {

// `interval` has the form "17" or "12-19".
bool Covers(std::string_view interval, uint64_t number) {
  const size_t dash = std::min(interval.find('-'), interval.size());
  const uint64_t first = ToUnsigned(interval.substr(0, dash));
  const uint64_t last = dash == interval.size() ? first : ToUnsigned(interval.substr(dash + 1));
  return first <= number && number <= last;
}

// Intervals of sequence numbers, keyed by domain (MariaDB) or by uuid and tag (MySQL).
using GtidSource = std::pair<std::string_view, std::string_view>;
using GtidIntervals = std::map<GtidSource, std::vector<std::pair<uint64_t, uint64_t>>>;

GtidIntervals IntervalsOf(Flavour flavour, std::string_view gtids) {
  GtidIntervals intervals;
  for (std::string_view one : SplitGtids(gtids, ',')) {
    const std::vector<std::string_view> parts =
        SplitGtids(one, flavour == Flavour::kMariadb ? '-' : ':');
    GtidSource source{parts.front(), ""};
    if (flavour == Flavour::kMariadb) {
      if (parts.size() == 3) intervals[source].emplace_back(0, ToUnsigned(parts[2]));
      continue;
    }
    for (size_t i = 1; i < parts.size(); ++i) {
      if (IsGtidInterval(parts[i])) {
        // Without a dash, find() + 1 is 0.
        intervals[source].emplace_back(ToUnsigned(parts[i]),
                                       ToUnsigned(parts[i].substr(parts[i].find('-') + 1)));
      } else {
        source.second = parts[i];
      }
    }
  }
  return intervals;
}

}  // namespace

bool HasAll(Flavour flavour, std::string_view applied, std::string_view wanted) {
  GtidIntervals has = IntervalsOf(flavour, applied);
  for (const auto& [source, intervals] : IntervalsOf(flavour, wanted)) {
    for (const auto& interval : intervals) {
      // Servers merge adjacent intervals, so a single interval must contain the wanted one.
      const auto holds_it = [&interval](const auto& had) {
        return had.first <= interval.first && interval.second <= had.second;
      };
      if (std::ranges::none_of(has[source], holds_it)) return false;
    }
  }
  return true;
}

bool IsReplicatedFrom(Flavour flavour, std::string_view applied, std::string_view position,
                      std::string_view known) {
  const GtidIntervals of_primary = IntervalsOf(flavour, position);
  bool shares = false;
  for (std::string_view one : SplitGtids(applied, ',')) {
    for (const auto& [source, intervals] : IntervalsOf(flavour, one)) {
      if (!of_primary.contains(source)) continue;
      // On MySQL a shared uuid is sufficient proof. The primary may also send a transaction before
      // adding it to gtid_executed.
      if (flavour == Flavour::kMariadb && InStates(one, known) != Received::kYes) return false;
      shares = true;
    }
  }
  return shares;
}

Received InExecuted(std::string_view gtid, std::string_view executed) {
  const std::vector<std::string_view> wanted = SplitGtids(gtid, ':');
  if (wanted.size() < 2) return Received::kUnknown;
  const std::string_view wanted_tag = wanted.size() > 2 ? wanted[1] : "";
  Received answer = Received::kUnknown;
  for (std::string_view of_server : SplitGtids(executed, ',')) {
    std::string_view tag;
    const std::vector<std::string_view> parts = SplitGtids(of_server, ':');
    if (parts.front() != wanted.front()) continue;
    answer = Received::kNo;
    for (size_t i = 1; i < parts.size(); ++i) {
      if (!IsGtidInterval(parts[i])) {
        tag = parts[i];
      } else if (tag == wanted_tag && Covers(parts[i], ToUnsigned(wanted.back()))) {
        return Received::kYes;
      }
    }
  }
  return answer;
}

Received InStates(std::string_view gtid, std::string_view states) {
  const std::vector<std::string_view> wanted = SplitGtids(gtid, '-');
  if (wanted.size() != 3) return Received::kUnknown;
  Received answer = Received::kUnknown;
  for (std::string_view state : SplitGtids(states, ',')) {
    const std::vector<std::string_view> last = SplitGtids(state, '-');
    if (last.size() != 3 || last[0] != wanted[0] || last[1] != wanted[1]) continue;
    if (ToUnsigned(last[2]) >= ToUnsigned(wanted[2])) return Received::kYes;
    answer = Received::kNo;
  }
  return answer;
}

std::string ExecutedGtidsQuery(Flavour flavour) {
  return Concat(
      {"SELECT ", flavour == Flavour::kMariadb ? kMariadbExecutedSql : kMysqlExecutedSql});
}

std::variant<ServerLog, SqlError> ReadLog(Connection& connection) {
  auto asked =
      connection.Query(connection.facts().flavour == Flavour::kMariadb
                           ? "SELECT @@global.server_id, CONCAT(@@global.gtid_binlog_state, ',', "
                             "@@global.gtid_slave_pos)"
                           : "SELECT @@global.server_uuid, @@global.gtid_executed");
  if (auto* error = std::get_if<SqlError>(&asked)) return std::move(*error);
  const Row& row = std::get<std::vector<Row>>(asked).at(0);
  return ServerLog{.self = row[0].value_or(""), .known = row[1].value_or("")};
}

Received HasReceived(Flavour flavour, const ServerLog& log, const std::string& gtid) {
  const bool mariadb = flavour == Flavour::kMariadb;
  // The server's own GTIDs are inconclusive, because RESET MASTER may have erased them.
  const std::vector<std::string_view> parts = SplitGtids(gtid, mariadb ? '-' : ':');
  if (parts[mariadb && parts.size() > 1 ? 1 : 0] == log.self) return Received::kUnknown;
  if (mariadb && gtid.ends_with('-')) return Received::kUnsure;
  return mariadb ? InStates(gtid, log.known) : InExecuted(gtid, log.known);
}

}  // namespace assent::adapters::mysql
