#include "adapters/mysql/branch/snapshot.h"

#include <cstdio>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "adapters/mysql/connection/connection.h"
#include "adapters/mysql/connection/limited_rows.h"
#include "adapters/mysql/connection/session_timeouts.h"
#include "adapters/mysql/connection/statement.h"
#include "adapters/mysql/replication/primary.h"
#include "adapters/mysql/sql/screening.h"

namespace assent::adapters::mysql {
namespace {

class MysqlSnapshot final : public Snapshot {
 public:
  MysqlSnapshot(std::unique_ptr<Connection> connection, bool consistent)
      : connection_(std::move(connection)), consistent_(consistent) {}

  void Cancel() override { connection_->KillQuery(); }
  std::variant<ResultSet, WorkError> Read(const std::string& sql) override {
    if (auto refused = consistent_ ? ScreenSnapshot(sql) : ScreenReader(sql)) {
      return WorkError{.cause = refused->cause, .detail = std::move(refused->why)};
    }
    LimitedRows rows;
    // Rows beyond the limits are dropped, until the statement times out.
    const auto answer = RunStatement(*connection_, sql, {}, rows, [] {});
    if (!rows.too_large().empty()) {
      return WorkError{.cause = Cause::kStatementFailed, .detail = std::string(kResultTooLarge)};
    }
    if (const auto* failure = std::get_if<StatementFailure>(&answer)) {
      return ToWorkError(failure->error, "the query failed");
    }
    return rows.Take();
  }
  std::string TimeZone() override {
    // With the offset, because abbreviations such as CST are ambiguous.
    const auto answer = Read(
        "SELECT CONCAT(REPLACE(IF(@@time_zone = 'SYSTEM', @@system_time_zone, @@time_zone),"
        " '+00:00', 'UTC'), ', offset ', TIMEDIFF(NOW(), UTC_TIMESTAMP()))");
    const auto* result = std::get_if<ResultSet>(&answer);
    if (result == nullptr || result->rows.empty()) return "";
    const auto* zone = std::get_if<std::string>(&result->rows[0][0]);
    return zone == nullptr ? "" : *zone;
  }

 private:
  const std::unique_ptr<Connection> connection_;
  const bool consistent_;
};

// The server continues a statement after its client has disconnected, so it needs its own timeout.
std::string LimitStatements(const Connection& connection, std::chrono::milliseconds limit) {
  if (connection.facts().flavour != Flavour::kMariadb) {
    return "SET SESSION max_execution_time=" + std::to_string(limit.count());
  }
  char seconds[32];
  std::snprintf(seconds, sizeof seconds, "%.3f", static_cast<double>(limit.count()) / 1000);
  return std::string("SET SESSION max_statement_time=") + seconds;
}

}  // namespace

std::variant<std::unique_ptr<Snapshot>, WorkError> TakeSnapshot(const ConnectOptions& options,
                                                                bool of_primary) {
  // Purpose::kWork allows only one statement per query, which matters because the SQL is a user's.
  auto opened = Connection::Open(options, Purpose::kWork);
  if (auto* error = std::get_if<WorkError>(&opened)) return std::move(*error);
  auto connection = std::get<std::unique_ptr<Connection>>(std::move(opened));
  for (const std::string& step :
       {LimitStatements(*connection, options.finish_timeout) + ", " +
            IdleTimeoutAssignments(connection->facts()),
        // At other levels there is no snapshot, and each query would see later commits.
        std::string("SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ, READ ONLY"),
        std::string("START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY")}) {
    if (auto error = connection->Run(step)) return ToWorkError(*error, step);
  }
  // Checked afterwards, to show that it was the primary when the snapshot was taken.
  if (of_primary) {
    const Why why = WhyNotPrimaryForWork(*connection);
    if (const auto* error = std::get_if<SqlError>(&why)) {
      return ToWorkError(*error, "checking whether this is the primary");
    }
    if (!IsPrimary(why)) {
      return WorkError{.cause = Cause::kNotPrimary,
                       .detail = *std::get<std::optional<std::string>>(why),
                       .session_lost = true};
    }
  }
  return std::make_unique<MysqlSnapshot>(std::move(connection), of_primary);
}

}  // namespace assent::adapters::mysql
