#include "adapters/mysql/branch/leftovers.h"

#include <algorithm>
#include <utility>

#include "adapters/common/text.h"
#include "adapters/mysql/connection/session_timeouts.h"
#include "adapters/mysql/sql/screening.h"

namespace assent::adapters::mysql {
namespace {

// The query itself releases named locks and clears LAST_INSERT_ID.
constexpr char kReleaseLocksQuery[] =
    "SELECT RELEASE_ALL_LOCKS(), LAST_INSERT_ID(0), CURRENT_ROLE()";
constexpr char kOneRow[] = " LIMIT 1";  // Overrides sql_select_limit.

// The last column is 0 if no user variable is left. MySQL needs version 8.0.16 and the privilege to
// read that table; without the performance schema the table is empty.
std::string LeftoversQuery(const ServerFacts& facts) {
  return std::string(kReleaseLocksQuery) + ", " +
         (facts.flavour == Flavour::kMariadb
              ? "(SELECT COUNT(*) FROM information_schema.user_variables)"
              : "NOT @@performance_schema OR EXISTS (SELECT 1 FROM "
                "performance_schema.user_variables_by_thread WHERE thread_id = "
                "PS_CURRENT_THREAD_ID())") +
         kOneRow;
}

// Enables session tracking, including the GTID of each prepared branch.
std::string TrackingOn(const ServerFacts& facts) {
  const std::string all =
      ", session_track_state_change=ON, session_track_transaction_info='STATE', "
      "session_track_system_variables='character_set_client,character_set_results";
  return all +
         (facts.flavour == Flavour::kMariadb ? ",last_gtid'" : "', session_track_gtids='OWN_GTID'");
}

constexpr char kLeftoversQueryName[] = "assent_leftovers";

constexpr size_t kRole = 2;  // The column of CURRENT_ROLE().

// The number of locks does not matter, because the query has released them.
void ForgetLocks(std::vector<Row>* answer) {
  if (!answer->empty()) answer->front().front() = "0";
}

}  // namespace

std::optional<SqlError> Leftovers::Learn(Connection& connection) {
  const std::string timeouts = "SET SESSION " + IdleTimeoutAssignments(connection.facts());
  settings_ = timeouts + TrackingOn(connection.facts());
  query_ = LeftoversQuery(connection.facts());
  if (auto error = connection.Run(settings_)) {
    // Old servers and proxies don't support all of these. There the session is reset after every
    // branch.
    if (connection.lost()) return error;
    settings_ = timeouts;
    query_.clear();
    if (auto still = connection.Run(settings_)) return still;
  }
  if (!query_.empty()) {
    auto answer = connection.Query(query_);
    auto* rows = std::get_if<std::vector<Row>>(&answer);
    if (rows != nullptr && rows->size() == 1 && rows->front().back() == "0") {
      ForgetLocks(rows);
      clean_ = std::move(*rows);
    } else {
      query_.clear();
    }
  }
  auto role = connection.Query(std::string(kReleaseLocksQuery) + kOneRow);
  if (auto* error = std::get_if<SqlError>(&role)) return std::move(*error);
  role_ = std::get<std::vector<Row>>(role).at(0).at(kRole);
  connection.tracked() = {};
  return std::nullopt;
}

void Leftovers::NoteStatement(const std::string& sql) {
  used_ = true;
  // A session remembers the last value that it took from each sequence (LASTVAL).
  changed_ = changed_ || FirstWord(sql) == "CALL" || Mentions(sql, "nextval") ||
             Mentions(sql, "next value") || Mentions(sql, "setval") ||
             Mentions(sql, "session_track_");
}

// The report may include a change by an earlier query or failed statement, whose replies can't
// carry one.
void Leftovers::NoteOwnChange(Connection& connection) const {
  if (!used_) connection.tracked().changed = false;
}

std::optional<std::string> Leftovers::PauseTracking() {
  if (query_.empty()) return std::nullopt;  // The session is reset after every branch.
  used_ = paused_ = true;
  return "SET SESSION session_track_state_change=OFF";
}

void Leftovers::AfterBranch(Connection& connection) {
  if (!used_) return;
  changed_ = changed_ || connection.tracked().changed;
  std::string sql = query_.empty() ? std::string(kReleaseLocksQuery) + kOneRow : query_;
  // A procedure may have prepared something else under that name.
  if (!query_.empty() && !changed_) sql = connection.ExecuteOr(kLeftoversQueryName, query_);
  if (paused_) sql = "BEGIN NOT ATOMIC SET SESSION session_track_state_change=ON; " + sql + "; END";
  connection.Post(sql);
}

std::optional<SqlError> Leftovers::BeforeBranch(Connection& connection, bool* renewed) {
  *renewed = false;
  if (!used_) return std::nullopt;
  auto left = connection.TakePosted();
  if (left) ForgetLocks(&*left);
  // The server reports the end of a pause as a change.
  const bool changed = changed_ || (!paused_ && connection.tracked().changed);
  const bool clean = !query_.empty() && left == clean_ && !changed;
  used_ = changed_ = paused_ = false;
  if (clean) {
    connection.KeepPrepared(kLeftoversQueryName, query_);
    return std::nullopt;
  }
  *renewed = true;
  if (connection.login().ran_init_connect) {
    return SqlError{.message = "a reset would lose the settings of init_connect"};
  }
  if (auto error = connection.Renew()) return error;
  if (auto error = connection.Run(settings_)) return error;
  // A role survives the reset on MariaDB and on MySQL 8. MySQL has quoted its list already.
  if (!left || left->empty() || left->front().at(kRole) != role_) {
    const bool unquoted = connection.facts().flavour == Flavour::kMariadb;
    const std::string role = role_ && unquoted ? Quoted(*role_) : role_.value_or("NONE");
    if (auto error = connection.Run("SET ROLE " + role)) return error;
  }
  connection.tracked() = {};
  return std::nullopt;
}

std::optional<SqlError> RollBackNothing(Connection& connection) {
  if (auto error = connection.Run("SAVEPOINT assent_for_good")) return error;
  return connection.Run("ROLLBACK TO SAVEPOINT assent_for_good");
}

std::variant<std::optional<std::string>, SqlError> NontransactionalWrites(
    Connection& connection, const std::string& sql, std::chrono::seconds took) {
  auto warnings = connection.Query("SHOW WARNINGS");
  if (auto* error = std::get_if<SqlError>(&warnings)) return std::move(*error);
  const auto& warned = std::get<std::vector<Row>>(warnings);
  if (std::none_of(warned.begin(), warned.end(),
                   [](const Row& row) { return row.at(1) == "1196"; })) {
    return std::nullopt;
  }
  // The write may have been to a temporary table, which is harmless. Creating one changes the
  // session's state; in that case, consider only tables that were updated since the statement
  // began.
  std::string since;
  if (connection.tracked().changed && connection.facts().flavour == Flavour::kMariadb) {
    since = " AND update_time >= NOW() - INTERVAL " + std::to_string(took.count() + 2) + " SECOND";
  }
  auto tables = connection.Query(
      "SELECT table_schema, table_name, t.engine FROM information_schema.tables t JOIN "
      "information_schema.engines e ON e.engine = t.engine WHERE e.transactions <> 'YES' AND "
      "table_type = 'BASE TABLE' AND table_schema NOT IN ('mysql', 'sys', 'information_schema', "
      "'performance_schema')" +
      since + " LIMIT 1000");
  if (auto* error = std::get_if<SqlError>(&tables)) return std::move(*error);
  std::string named, any;
  for (const Row& row : std::get<std::vector<Row>>(tables)) {
    const std::string table = row.at(1).value_or("");
    std::string& list = Mentions(sql, AsciiLowercase(table)) ? named : any;
    constexpr size_t kShownMax = 200;
    if (list.size() > kShownMax) continue;
    list += (list.empty() ? "" : ", ") + row.at(0).value_or("") + "." + table + " (" +
            row.at(2).value_or("") + ")";
  }
  if (named.empty() && any.empty()) return std::nullopt;
  return named.empty() ? "one of " + any : named;
}

}  // namespace assent::adapters::mysql
