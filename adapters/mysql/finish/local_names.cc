#include "adapters/mysql/finish/local_names.h"

#include <chrono>
#include <sstream>
#include <utility>
#include <vector>

#include "adapters/common/promotion.h"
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
  fields >> word >> marker.server_id >> marker.connection_id >> marker.time;
  if (fields.fail() || word != "local") return std::nullopt;
  return marker;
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

void DeleteCommittedNames(Connection& connection) {
  const std::string table = NamesTable(connection.options().database);
  const auto until = std::chrono::steady_clock::now() + kDeletionTimeMax;
  while (std::chrono::steady_clock::now() < until) {
    // If the server's default is READ UNCOMMITTED, the deletion would wait for prepared branches.
    const auto answer =
        QueryAtLevel(connection, "READ COMMITTED",
                     "SELECT name FROM " + table + " LIMIT " + std::to_string(kRowsDeletedAtOnce));
    const auto* rows = std::get_if<std::vector<Row>>(&answer);
    if (rows == nullptr || rows->empty()) return;
    std::vector<std::string> names;
    for (const Row& row : *rows) names.push_back(row[0].value_or(""));
    RunOrLose(connection, kLimitLockWaits);
    const bool failed = DeleteRows(connection, table, "name", names).has_value();
    RunOrLose(connection, kRestoreLockWaits);
    if (failed || names.size() < kRowsDeletedAtOnce) return;
  }
}

std::optional<Finding> PrepareLocalNames(Connection& connection) {
  const ConnectOptions& options = connection.options();
  const std::string table = NamesTable(options.database);
  const std::string creation =
      "CREATE TABLE IF NOT EXISTS " + table +
      " (name CHAR(32) CHARACTER SET ascii COLLATE ascii_bin NOT NULL PRIMARY KEY,"
      " gid VARCHAR(200) CHARACTER SET ascii COLLATE ascii_bin NOT NULL) ENGINE=InnoDB";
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
      .name = "assent_names",
      .value = TextOf(*error),
      .remedy =
          "if applications use local-first transactions, create this table, and also grant their "
          "users INSERT on it: otherwise a transaction that begins here can't use a second "
          "database",
      .sql = {creation, GrantSql(connection, options.user, "SELECT, DELETE ON " + table)}};
}

}  // namespace assent::adapters::mysql
