#include "adapters/postgres/connection/sql_session.h"

#include <string>
#include <utility>
#include <vector>

#include "adapters/postgres/connection/connection.h"

namespace assent::adapters::postgres {
namespace {

// Of the levels that wait for a synchronous standby, the configured one is kept.
constexpr char kSqlSessionSetUp[] =
    "SET default_transaction_isolation = 'read committed'; SET lock_timeout = '2s';"
    " SELECT pg_is_in_recovery() OR current_setting('default_transaction_read_only') = 'on',"
    " set_config('synchronous_commit', CASE WHEN level IN ('off', 'local') THEN 'on' ELSE level"
    " END, false) FROM current_setting('synchronous_commit') level";

WorkError NotTheWritablePrimary(const std::string& host) {
  return {.cause = Cause::kNotPrimary,
          .detail = host + " is a standby, is read-only, or has been replaced by another server",
          .session_lost = true};
}

class PostgresSqlSession final : public SqlSession {
 public:
  PostgresSqlSession(std::unique_ptr<Connection> connection, std::string host)
      : connection_(std::move(connection)), host_(std::move(host)) {}

  std::variant<ResultSet, WorkError> Run(const std::string& sql,
                                         const std::vector<Value>& values) override {
    if (IsDemoted()) return NotTheWritablePrimary(host_);
    const Parameters parameters(values);
    if (parameters.number_with_nul() != 0 || sql.find('\0') != std::string::npos) {
      return WorkError{.cause = Cause::kMisuse, .detail = "text can't contain a NUL byte"};
    }
    ResultSet result;
    connection_->ForgetReports();
    const auto answer = connection_->RunOne(sql, parameters, [&result](const PgResult& row) {
      result.rows.push_back(ValuesOf(row, 0));
      return true;
    });
    if (const auto* failure = std::get_if<Failure>(&answer)) return failure->ToWorkError();
    // The server reports a changed setting only with its next result.
    if (IsDemoted()) return NotTheWritablePrimary(host_);
    if (connection_->reports().unreplicated) {
      return WorkError{.cause = Cause::kUnavailable,
                       .detail = "no synchronous standby has confirmed the commit on " + host_};
    }
    result.columns = ColumnsOf(std::get<PgResult>(answer));
    result.rows_affected = std::get<PgResult>(answer).affected_rows();
    return result;
  }

 private:
  // A primary becomes a standby only by a restart, which ends the session.
  bool IsDemoted() const {
    return connection_->superseded() || connection_->defaults_to_read_only();
  }

  const std::unique_ptr<Connection> connection_;
  const std::string host_;
};

}  // namespace

std::variant<std::unique_ptr<SqlSession>, WorkError> OpenSqlSession(const ConnectOptions& options) {
  auto opened = Connection::Open(options, Purpose::kFinish);
  if (auto* error = std::get_if<WorkError>(&opened)) return std::move(*error);
  auto connection = std::get<std::unique_ptr<Connection>>(std::move(opened));
  const auto set_up = connection->Run(kSqlSessionSetUp);
  if (const auto* failure = std::get_if<Failure>(&set_up)) return failure->ToWorkError();
  if (std::get<PgResult>(set_up).IsTrue(0, 0)) return NotTheWritablePrimary(options.host);
  return std::make_unique<PostgresSqlSession>(std::move(connection), options.host);
}

}  // namespace assent::adapters::postgres
