#include "adapters/mysql/finish/local_names.h"

#include <algorithm>
#include <chrono>
#include <sstream>
#include <utility>
#include <vector>

#include "adapters/common/promotion.h"
#include "adapters/common/tables.h"
#include "adapters/common/text.h"
#include "adapters/mysql/connection/delete_rows.h"
#include "adapters/mysql/doctor/setup.h"

namespace assent::adapters::mysql {
namespace {

constexpr std::chrono::milliseconds kDeletionTimeMax{500};

constexpr char kLimitLockWaits[] = "SET SESSION lock_wait_timeout = 1";
constexpr char kRestoreLockWaits[] = "SET SESSION lock_wait_timeout = DEFAULT";

void RunOrLose(Connection& connection, const std::string& sql) {
  if (connection.Run(sql)) connection.MarkLost();
}

// The explicit transaction consumes the isolation level even if the query fails.
std::variant<std::vector<Row>, SqlError> QueryAtLevel(Connection& connection,
                                                      const std::string& level,
                                                      const std::string& query) {
  constexpr char kEnd[] = "ROLLBACK AND NO CHAIN NO RELEASE";
  constexpr size_t kQuery = 3;
  auto answers =
      connection.QueryEach({kLimitLockWaits, "SET TRANSACTION ISOLATION LEVEL " + level,
                            "START TRANSACTION READ ONLY", query, kEnd, kRestoreLockWaits});
  if (!std::holds_alternative<SqlError>(answers.back())) return std::move(answers.at(kQuery));
  RunOrLose(connection, kEnd);
  RunOrLose(connection, kRestoreLockWaits);
  return std::move(answers.back());
}

std::optional<CommitMarker> ParseMarker(const std::string& text) {
  std::istringstream fields(text);
  std::string word;
  CommitMarker marker;
  fields >> word >> marker.server_id >> marker.connection_id >> marker.time >> marker.run;
  if (fields.fail() || word != "local") return std::nullopt;
  return marker;
}

// A marker is evidence only against commits of an earlier run. Those that only a replica has soon
// exceed kInheritedAgeMax; the factor allows for clock skew.
bool IsEvidence(const CommitMarker& marker, int64_t now,
                const std::map<std::string, CommitMarker>& prepared) {
  return marker.run >= now - 2 * kInheritedAgeMax.count() ||
         std::ranges::any_of(prepared, [&](const auto& other) {
           return other.second.server_id == marker.server_id && other.second.run < marker.run;
         });
}

// Each row has a name, a gid and the server's time. The name breaks ties, so that agents with
// different rows never delete all markers of a run.
std::vector<std::string> NamesToDelete(const std::vector<Row>& rows,
                                       const std::map<std::string, CommitMarker>& prepared) {
  std::vector<std::string> names;
  std::map<uint64_t, std::pair<int64_t, std::string>> kept;  // The run and the name, by server.
  for (const Row& row : rows) {
    std::string name = row[0].value_or("");
    const auto marker = ParseMarker(row[1].value_or(""));
    const auto now = static_cast<int64_t>(ToUnsigned(row[2].value_or("")));
    if (!marker || !IsEvidence(*marker, now, prepared)) {
      names.push_back(std::move(name));
      continue;
    }
    std::pair other(marker->run, std::move(name));
    const auto [latest, is_first] = kept.try_emplace(marker->server_id, other);
    if (is_first) continue;
    if (latest->second < other) latest->second.swap(other);
    names.push_back(std::move(other.second));
  }
  return names;
}

}  // namespace

std::variant<LocalNames, SqlError> ReadLocalNames(Connection& connection,
                                                  const std::set<std::string>& names) {
  constexpr size_t kNamesAtOnce = 500;
  const ConnectOptions& options = connection.options();
  LocalNames found;
  for (auto next = names.begin(); next != names.end();) {
    std::string list;
    for (size_t count = 0; count < kNamesAtOnce && next != names.end(); ++count, ++next) {
      list += (count == 0 ? "'" : ",'") + *next + "'";
    }
    // MariaDB's query cache would hide uncommitted rows.
    auto answer =
        QueryAtLevel(connection, "READ UNCOMMITTED",
                     "SELECT /*M! SQL_NO_CACHE */ name, gid FROM " + NamesTable(options.database) +
                         " WHERE name IN (" + list + ") LIMIT " + kNoSelectLimit);
    if (auto* error = std::get_if<SqlError>(&answer)) return std::move(*error);
    for (const Row& row : std::get<std::vector<Row>>(answer)) {
      const std::string name = row[0].value_or("");
      const std::string text = row[1].value_or("");
      if (Result<Gid> gid = ParseGid(text); gid.ok() && gid->bqual.resource == options.resource) {
        found.gids.emplace(name, *std::move(gid));
      } else if (const auto marker = ParseMarker(text)) {
        found.markers.emplace(name, *marker);
      }
    }
  }
  return found;
}

std::variant<int64_t, SqlError> ReadLatestRun(Connection& connection, uint64_t server_id) {
  auto answer = QueryAtLevel(
      connection, "READ UNCOMMITTED",
      "SELECT /*M! SQL_NO_CACHE */ MAX(CAST(SUBSTRING_INDEX(gid, ' ', -1) AS UNSIGNED)) FROM " +
          NamesTable(connection.options().database) + " WHERE gid LIKE 'local " +
          std::to_string(server_id) + " %' LIMIT 1");
  if (auto* error = std::get_if<SqlError>(&answer)) return std::move(*error);
  return static_cast<int64_t>(ToUnsigned(std::get<std::vector<Row>>(answer).at(0)[0].value_or("")));
}

std::optional<SqlError> DeleteCommittedNames(Connection& connection,
                                             const std::map<std::string, CommitMarker>& prepared) {
  const std::string table = NamesTable(connection.options().database);
  const auto until = std::chrono::steady_clock::now() + kDeletionTimeMax;
  while (std::chrono::steady_clock::now() < until) {
    // If the server's default is READ UNCOMMITTED, the deletion would wait for prepared branches.
    const auto answer = QueryAtLevel(connection, "READ COMMITTED",
                                     "SELECT name, gid, UNIX_TIMESTAMP() FROM " + table +
                                         " LIMIT " + std::to_string(kRowsDeletedAtOnce));
    const auto* rows = std::get_if<std::vector<Row>>(&answer);
    if (rows == nullptr) return std::get<SqlError>(answer);
    const std::vector<std::string> names = NamesToDelete(*rows, prepared);
    if (names.empty()) break;
    RunOrLose(connection, kLimitLockWaits);
    const bool failed = DeleteRows(connection, table, "name", names).has_value();
    RunOrLose(connection, kRestoreLockWaits);
    if (failed || rows->size() < kRowsDeletedAtOnce) break;
  }
  return std::nullopt;
}

std::optional<Finding> PrepareLocalNames(Connection& connection) {
  const ConnectOptions& options = connection.options();
  const std::string table = NamesTable(options.database);
  const std::string creation = NamesTableSql(table);
  const std::string deletion = "DELETE FROM " + table + " WHERE name = gid";
  RunOrLose(connection, kLimitLockWaits);
  std::optional<SqlError> error = connection.Check(deletion);
  if (error && error->number == kErNoSuchTable) {
    error = connection.Run(creation);
    if (!error) error = connection.Check(deletion);
  }
  RunOrLose(connection, kRestoreLockWaits);
  if (!error) return std::nullopt;
  return Finding{
      .name = kNamesFinding,
      .value = TextOf(*error),
      .remedy =
          "if applications use local-first transactions, create this table, and also grant their "
          "users INSERT on it: otherwise a transaction that begins here can't use a second "
          "database",
      .sql = {creation, GrantSql(connection, options.user, "SELECT, DELETE ON " + table)}};
}

}  // namespace assent::adapters::mysql
