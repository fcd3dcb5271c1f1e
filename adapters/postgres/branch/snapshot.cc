#include "adapters/postgres/branch/snapshot.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "adapters/postgres/connection/connection.h"
#include "adapters/postgres/sql/statement.h"

namespace assent::adapters::postgres {
namespace {

bool Reads(const std::string& sql) {
  constexpr std::string_view kQueries[] = {"SELECT", "WITH", "VALUES", "TABLE", "SHOW", "EXPLAIN"};
  const std::vector<std::string> words = LeadingWords(sql, 1);
  return !words.empty() && std::ranges::find(kQueries, words.front()) != std::end(kQueries);
}

class PostgresSnapshot final : public Snapshot {
 public:
  explicit PostgresSnapshot(std::unique_ptr<Connection> connection)
      : connection_(std::move(connection)) {}

  void Cancel() override { connection_->Cancel(); }
  std::variant<ResultSet, WorkError> Read(const std::string& sql) override {
    std::string refused = WhyRefused(sql);
    if (!Reads(sql))
      refused = "not a query: only SELECT, WITH, VALUES, TABLE, SHOW and EXPLAIN are allowed";
    if (sql.find('\0') != std::string::npos) refused = "the query contains a NUL byte";
    if (!refused.empty()) return WorkError{.cause = Cause::kMisuse, .detail = std::move(refused)};
    HeldRows rows;
    const auto answer = connection_->RunOne(sql, Parameters({}),
                                            [&rows](const PgResult& row) { return rows.Add(row); });
    if (rows.Exceed(1)) {
      return WorkError{.cause = Cause::kStatementFailed, .detail = std::string(kResultTooLarge)};
    }
    if (const auto* failure = std::get_if<Failure>(&answer)) return failure->ToWorkError();
    if (const auto failure = CheckTablesUnchanged(*connection_)) return failure->ToWorkError();
    return ResultSet{.columns = ColumnsOf(std::get<PgResult>(answer)), .rows = rows.Take()};
  }

 private:
  const std::unique_ptr<Connection> connection_;
};

}  // namespace

std::optional<Failure> CheckTablesUnchanged(Connection& connection) {
  // The catalog tables show the snapshot's state, and the functions the current one.
  auto answer = connection.Run(
      "SELECT l.relation::pg_catalog.regclass FROM pg_catalog.pg_locks l"
      " CROSS JOIN pg_catalog.pg_identify_object_as_address("
      "'pg_catalog.pg_class'::pg_catalog.regclass, l.relation, 0) o"
      " LEFT JOIN pg_catalog.pg_class c ON c.oid = l.relation"
      " WHERE l.pid = pg_catalog.pg_backend_pid() AND l.locktype = 'relation'"
      " AND l.relation >= 16384 AND o.type IN ('table', 'materialized view')"
      " AND (c.oid IS NULL OR c.relname <> o.object_names[2]"
      " OR c.relfilenode <> pg_catalog.pg_relation_filenode(c.oid)"
      " OR NOT c.relispartition AND pg_catalog.pg_partition_root(c.oid) <> c.oid"
      " OR c.relkind = 'p' AND EXISTS (SELECT FROM pg_catalog.pg_inherits WHERE inhparent = c.oid"
      " AND pg_catalog.pg_partition_root(inhrelid) IS DISTINCT FROM "
      "pg_catalog.pg_partition_root(c.oid))) LIMIT 1");
  if (auto* failure = std::get_if<Failure>(&answer)) return std::move(*failure);
  const auto& changed = std::get<PgResult>(answer);
  if (changed.rows() == 0) return std::nullopt;
  return Failure{.code = "40001",
                 .message = "table " + std::string(changed.Text(0, 0)) +
                            " was truncated, rewritten, replaced or repartitioned after the "
                            "snapshot was taken; retry with a new snapshot"};
}

std::variant<std::unique_ptr<Snapshot>, WorkError> TakeSnapshot(const ConnectOptions& options,
                                                                bool of_primary) {
  auto opened = Connection::Open(options, Purpose::kFinish);
  if (auto* error = std::get_if<WorkError>(&opened)) return std::move(*error);
  auto connection = std::get<std::unique_ptr<Connection>>(std::move(opened));
  // The first query of such a transaction takes its snapshot. search_path is reset so that queries
  // can name tables as usual.
  const auto begun = connection->Run(
      "RESET search_path; BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SELECT "
      "pg_is_in_recovery()");
  if (const auto* failure = std::get_if<Failure>(&begun)) return failure->ToWorkError();
  if (of_primary && std::get<PgResult>(begun).IsTrue(0, 0)) {
    return WorkError{.cause = Cause::kNotPrimary,
                     .detail = options.host + " is a standby, which may lack recent commits",
                     .session_lost = true};
  }
  return std::make_unique<PostgresSnapshot>(std::move(connection));
}

}  // namespace assent::adapters::postgres
