// The oracle for PostgreSQL, on libpq.
#include <libpq-fe.h>

#include <array>
#include <charconv>
#include <cstdlib>
#include <utility>

#include "base/concat.h"
#include "tests/adapters/contract/differential/database.h"
#include "tests/adapters/contract/server.h"
#include "tests/support/databases/postgres_server.h"
#include "tests/support/wait.h"

namespace assent::adapters::differential {
namespace {

using test_support::PostgresServer;

enum TypeOid : Oid {
  kInferred = 0,
  kBool = 16,
  kInt8 = 20,
  kInt2 = 21,
  kInt4 = 23,
  kFloat4 = 700,
  kFloat8 = 701,
  kNumeric = 1700
};

std::string ParameterText(const Value& value) {
  if (const auto* integer = std::get_if<int64_t>(&value)) return std::to_string(*integer);
  if (const auto* decimal = std::get_if<Decimal>(&value)) return decimal->value;
  if (const auto* real = std::get_if<double>(&value)) {
    std::array<char, 32> text{};
    return {text.data(), std::to_chars(text.data(), text.data() + text.size(), *real).ptr};
  }
  return std::get<std::string>(value);
}

Value CellOf(const PGresult* result, int row, int column) {
  if (PQgetisnull(result, row, column) != 0) return {};
  const std::string text = PQgetvalue(result, row, column);
  const Oid type = PQftype(result, column);
  if (type == kBool) return text == "t";
  if (type == kInt2 || type == kInt4 || type == kInt8) return int64_t{std::stoll(text)};
  if (type == kFloat4 || type == kFloat8) return std::stod(text);
  return text;
}

class LibpqConnection final : public PlainConnection {
 public:
  LibpqConnection(const PostgresServer& server, const char* user)
      : connection_(
            PQconnectdb(
                Concat({"host='", server.socket_dir(), "' port=", std::to_string(server.port()),
                        " dbname=", PostgresServer::kDatabase, " user=", user,
                        " client_encoding=UTF8 options='-c client_min_messages=error'"})
                    .c_str()),
            PQfinish) {
    PQsetNoticeProcessor(
        connection_.get(), [](void*, const char*) {}, nullptr);
  }

  Outcome ApplyExceptions() override {
    return Take(PQexec(connection_.get(), "SET DateStyle = ISO; SET extra_float_digits = 1"));
  }

  Outcome Run(const Statement& statement) override {
    const size_t count = statement.parameters.size();
    std::vector<std::string> texts(count);
    std::vector<const char*> values(count);
    std::vector<Oid> types(count, kInferred);
    for (size_t i = 0; i < count; ++i) {
      const Value& value = statement.parameters[i];
      if (std::holds_alternative<std::monostate>(value)) continue;
      if (std::holds_alternative<Decimal>(value)) types[i] = kNumeric;
      texts[i] = ParameterText(value);
      values[i] = texts[i].c_str();
    }
    Outcome outcome =
        Take(PQexecParams(connection_.get(), statement.sql.c_str(), static_cast<int>(count),
                          types.data(), values.data(), nullptr, nullptr, 0));
    // The command tag also counts the rows of a query; rows_affected does not.
    for (const char* query : {"SELECT", "TABLE"}) {
      if (statement.sql.starts_with(query)) outcome.rows_affected = 0;
    }
    return outcome;
  }

 private:
  Outcome Take(PGresult* result) {
    const std::unique_ptr<PGresult, decltype(&PQclear)> owner(result, PQclear);
    const ExecStatusType status = PQresultStatus(result);
    if (status != PGRES_COMMAND_OK && status != PGRES_TUPLES_OK) {
      const char* code = PQresultErrorField(result, PG_DIAG_SQLSTATE);
      return {.error = WorkError{.code = code == nullptr ? "" : code,
                                 .detail = PQerrorMessage(connection_.get())}};
    }
    Outcome outcome{.rows_affected = std::strtoull(PQcmdTuples(result), nullptr, 10)};
    if (status == PGRES_COMMAND_OK) return outcome;
    ResultSet& set = outcome.results.emplace_back();
    set.rows.resize(PQntuples(result));
    for (int column = 0; column < PQnfields(result); ++column) {
      set.columns.push_back({.name = PQfname(result, column)});
      for (int row = 0; row < PQntuples(result); ++row) {
        set.rows[row].push_back(CellOf(result, row, column));
      }
    }
    return outcome;
  }

  const std::unique_ptr<PGconn, decltype(&PQfinish)> connection_;
};

class PostgresDatabase final : public Database {
 public:
  explicit PostgresDatabase(std::unique_ptr<PostgresServer> server)
      : server_(std::move(server)), admin_(*server_, PostgresServer::kSuperuser) {}

  const Workload& workload() const override { return workload_; }
  Script Begin(const std::string& characteristics) const override {
    return {"BEGIN " + characteristics};
  }
  bool NeedsSavepoint(const std::string& /*sql*/) const override { return true; }

  std::unique_ptr<ResourceManager> NewAdapter() const override {
    ConnectOptions options = server_->SocketConnectOptions(contract::kCluster, contract::kResource);
    options.user = kUser;
    options.connect_timeout = options.finish_timeout = test_support::kHangTimeout;
    return MakePostgres(std::move(options));
  }
  std::unique_ptr<PlainConnection> Connect() const override {
    return std::make_unique<LibpqConnection>(*server_, kUser);
  }

  Outcome Administer(const std::string& sql) override {
    if (sql.find("pg_reload_conf") == std::string::npos) return admin_.Run({.sql = sql});
    const Value before = ConfigurationTime();
    if (Outcome outcome = admin_.Run({.sql = sql}); outcome.error) return outcome;
    if (!test_support::WaitUntil([&] { return ConfigurationTime() != before; })) {
      return {.error = WorkError{.detail = "the server did not reload its configuration"}};
    }
    // The postmaster accepts the next connection only after it has signaled every backend.
    return LibpqConnection(*server_, PostgresServer::kSuperuser).ApplyExceptions();
  }

 private:
  Value ConfigurationTime() {
    const Outcome time = admin_.Run({.sql = "SELECT extract(epoch FROM pg_conf_load_time())"});
    return time.results.at(0).rows.at(0).at(0);
  }

  const std::unique_ptr<PostgresServer> server_;
  LibpqConnection admin_;
  const Workload workload_ = PostgresWorkload();
};

}  // namespace

Result<std::unique_ptr<Database>> StartDatabase() {
  auto server = PostgresServer::Create({.max_prepared_transactions = 10,
                                        .settings = {{"fsync", "off"},
                                                     {"full_page_writes", "off"},
                                                     {"autovacuum", "off"},
                                                     {"jit", "off"},
                                                     {"track_counts", "off"},
                                                     {"shared_preload_libraries", "plpgsql"},
                                                     {"max_connections", "40"},
                                                     {"shared_buffers", "16MB"}}});
  if (!server.ok()) return server.status();
  return std::unique_ptr<Database>(std::make_unique<PostgresDatabase>(*std::move(server)));
}

}  // namespace assent::adapters::differential
