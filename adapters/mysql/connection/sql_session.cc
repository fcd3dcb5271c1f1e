#include "adapters/mysql/connection/sql_session.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "adapters/mysql/connection/connection.h"
#include "adapters/mysql/connection/statement.h"
#include "adapters/mysql/replication/primary.h"
#include "base/clock.h"

namespace assent::adapters::mysql {
namespace {

class UnlimitedRows final : public RowSink {
 public:
  explicit UnlimitedRows(ResultSet& result) : result_(result) {}

  bool Columns(std::vector<Column> columns) override {
    result_.columns = std::move(columns);
    return true;
  }
  bool Row(std::vector<Value> values) override {
    result_.rows.push_back(std::move(values));
    return true;
  }

 private:
  ResultSet& result_;
};

class MysqlSqlSession final : public SqlSession {
 public:
  explicit MysqlSqlSession(std::unique_ptr<Connection> connection)
      : connection_(std::move(connection)) {}

  // Commits are durable because Probe requires the server-wide durability settings.
  std::optional<WorkError> SetUp() {
    const std::string timeout_ms = std::to_string(connection_->options().finish_timeout.count());
    const std::string limit = connection_->facts().flavour == Flavour::kMariadb
                                  ? "max_statement_time = " + timeout_ms + "e-3"
                                  : "max_execution_time = " + timeout_ms;
    for (const auto& answer : connection_->QueryEach(
             {"SET NAMES utf8mb4", "SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED",
              "SET SESSION sql_mode = 'STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION',"
              " sql_safe_updates = 0, sql_big_selects = 1, innodb_lock_wait_timeout = 2,"
              " lock_wait_timeout = 2, " +
                  limit})) {
      if (const auto* error = std::get_if<SqlError>(&answer)) {
        return Described(*error, "setting up the session");
      }
    }
    return CheckPrimary();
  }

  std::variant<ResultSet, WorkError> Run(const std::string& sql,
                                         const std::vector<Value>& parameters) override {
    if (auto error = CheckPrimary()) return *std::move(error);
    ResultSet result;
    UnlimitedRows rows(result);
    auto answer = RunStatement(*connection_, sql, parameters, rows, [] {});
    if (const auto* failure = std::get_if<StatementFailure>(&answer)) {
      return Described(failure->error, "the statement failed");
    }
    result.rows_affected = std::get<StatementSuccess>(answer).rows_affected;
    result.more_results = std::move(std::get<StatementSuccess>(answer).more_results);
    return result;
  }

 private:
  WorkError Described(const SqlError& error, std::string what) const {
    WorkError described = ToWorkError(error, std::move(what));
    described.session_lost = described.session_lost || connection_->lost();
    return described;
  }

  // read_only stops neither reads nor a privileged user, so it is checked for every statement. The
  // check for replication costs more, and runs once a second.
  std::optional<WorkError> CheckPrimary() {
    Why why = "the address now leads to another server";
    if (!connection_->superseded()) {
      const MonotonicTime now = SystemClock().Now();
      const bool thorough = now >= check_replication_at_;
      if (thorough) check_replication_at_ = now + std::chrono::seconds(1);
      why = thorough ? WhyNotPrimary(*connection_) : WhyReadOnly(*connection_);
    }
    if (IsPrimary(why)) return std::nullopt;
    connection_->MarkLost();
    if (const auto* error = std::get_if<SqlError>(&why)) {
      return Described(*error, "checking whether this is the primary");
    }
    return WorkError{.cause = Cause::kNotPrimary,
                     .detail = *std::get<std::optional<std::string>>(why),
                     .session_lost = true};
  }

  const std::unique_ptr<Connection> connection_;
  MonotonicTime check_replication_at_{};
};

}  // namespace

std::variant<std::unique_ptr<SqlSession>, WorkError> OpenSqlSession(const ConnectOptions& options) {
  auto opened = Connection::Open(options, Purpose::kFinish);
  if (auto* error = std::get_if<WorkError>(&opened)) return std::move(*error);
  auto session =
      std::make_unique<MysqlSqlSession>(std::get<std::unique_ptr<Connection>>(std::move(opened)));
  if (auto error = session->SetUp()) return *std::move(error);
  return std::unique_ptr<SqlSession>(std::move(session));
}

}  // namespace assent::adapters::mysql
