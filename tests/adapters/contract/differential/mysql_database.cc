// The oracle for MariaDB and MySQL, on libmariadb. Statements with parameters are prepared, run
// once and closed; all others are sent as text.
#include <mysql.h>

#include <array>
#include <charconv>
#include <utility>

#include "tests/adapters/contract/differential/database.h"
#include "tests/adapters/contract/server.h"
#include "tests/support/databases/servers_under_test.h"
#include "tests/support/wait.h"

namespace assent::adapters::differential {
namespace {

using test_support::Mysqld;
using MysqlResult = std::unique_ptr<MYSQL_RES, decltype(&mysql_free_result)>;

MYSQL_BIND Bind(enum_field_types type, const void* buffer, size_t size) {
  MYSQL_BIND bind{};
  bind.buffer_type = type;
  bind.buffer = const_cast<void*>(buffer);
  bind.buffer_length = size;
  return bind;
}

struct BindParameter {
  MYSQL_BIND operator()(std::monostate) const { return Bind(MYSQL_TYPE_NULL, nullptr, 0); }
  MYSQL_BIND operator()(const bool& value) const { return Bind(MYSQL_TYPE_TINY, &value, 0); }
  MYSQL_BIND operator()(const int64_t& value) const { return Bind(MYSQL_TYPE_LONGLONG, &value, 0); }
  MYSQL_BIND operator()(const double& value) const { return Bind(MYSQL_TYPE_DOUBLE, &value, 0); }
  MYSQL_BIND operator()(const std::string& text) const {
    return Bind(MYSQL_TYPE_STRING, text.data(), text.size());
  }
  MYSQL_BIND operator()(const Bytes& bytes) const {
    return Bind(MYSQL_TYPE_BLOB, bytes.value.data(), bytes.value.size());
  }
  MYSQL_BIND operator()(const Decimal& decimal) const {
    return Bind(MYSQL_TYPE_NEWDECIMAL, decimal.value.data(), decimal.value.size());
  }
};

Value FromText(const MYSQL_FIELD& field, const std::string& text) {
  constexpr unsigned kBinaryCharset = 63;
  if (field.type == MYSQL_TYPE_FLOAT || field.type == MYSQL_TYPE_DOUBLE) return std::stod(text);
  if (field.type == MYSQL_TYPE_NEWDECIMAL || field.type == MYSQL_TYPE_TIMESTAMP) return text;
  int64_t number = 0;
  if (IS_NUM(field.type) &&
      std::from_chars(text.data(), text.data() + text.size(), number).ec == std::errc()) {
    return number;
  }
  if (field.type >= MYSQL_TYPE_TINY_BLOB && field.charsetnr == kBinaryCharset) return Bytes{text};
  return text;
}

// Receives a column of a prepared statement. The library would round floating-point numbers when
// converting them to text, so they are fetched in binary.
class Cell {
 public:
  MYSQL_BIND BindTo(const MYSQL_FIELD& field) {
    MYSQL_BIND bind = Bind(MYSQL_TYPE_STRING, text_.data(), text_.size());
    if (field.type == MYSQL_TYPE_FLOAT) bind = Bind(field.type, &float_, 0);
    if (field.type == MYSQL_TYPE_DOUBLE) bind = Bind(field.type, &double_, 0);
    bind.length = &length_;
    bind.is_null = &is_null_;
    return bind;
  }
  Value Read(const MYSQL_FIELD& field) {
    if (is_null_ != 0) return {};
    if (field.type == MYSQL_TYPE_DOUBLE) return double_;
    char* text = text_.data();
    if (field.type != MYSQL_TYPE_FLOAT) return FromText(field, {text, length_});
    return FromText(field, {text, std::to_chars(text, text + text_.size(), float_).ptr});
  }

 private:
  std::array<char, 1024> text_{};
  float float_ = 0;
  double double_ = 0;
  unsigned long length_ = 0;
  my_bool is_null_ = 0;
};

ResultSet& AddResult(MYSQL_RES* metadata, Outcome* outcome) {
  ResultSet& set = outcome->results.emplace_back();
  while (const MYSQL_FIELD* field = mysql_fetch_field(metadata)) {
    set.columns.push_back({.name = field->name});
  }
  return set;
}

bool FetchText(MYSQL* connection, Outcome* outcome) {
  const MysqlResult result(mysql_store_result(connection), mysql_free_result);
  if (result == nullptr) return false;
  ResultSet& set = AddResult(result.get(), outcome);
  const MYSQL_FIELD* fields = mysql_fetch_fields(result.get());
  while (MYSQL_ROW cells = mysql_fetch_row(result.get())) {
    const unsigned long* lengths = mysql_fetch_lengths(result.get());
    std::vector<Value>& row = set.rows.emplace_back(set.columns.size());
    for (size_t i = 0; i < row.size(); ++i) {
      if (cells[i] != nullptr) row[i] = FromText(fields[i], {cells[i], lengths[i]});
    }
  }
  return true;
}

bool FetchPrepared(MYSQL_STMT* statement, Outcome* outcome) {
  const MysqlResult metadata(mysql_stmt_result_metadata(statement), mysql_free_result);
  ResultSet& set = AddResult(metadata.get(), outcome);
  const MYSQL_FIELD* fields = mysql_fetch_fields(metadata.get());
  std::vector<Cell> cells(set.columns.size());
  std::vector<MYSQL_BIND> binds;
  for (size_t i = 0; i < cells.size(); ++i) binds.push_back(cells[i].BindTo(fields[i]));
  if (mysql_stmt_bind_result(statement, binds.data()) != 0) return false;
  int status = 0;
  while ((status = mysql_stmt_fetch(statement)) == 0) {
    std::vector<Value>& row = set.rows.emplace_back();
    for (size_t i = 0; i < cells.size(); ++i) row.push_back(cells[i].Read(fields[i]));
  }
  return status == MYSQL_NO_DATA;
}

Outcome MysqlFailure(unsigned number, const char* state, const char* message) {
  return {.error = WorkError{.code = std::to_string(number) + "/" + state, .detail = message}};
}

class LibmariadbConnection final : public PlainConnection {
 public:
  LibmariadbConnection(const Mysqld& server, const char* user) {
    mysql_options(handle_.get(), MYSQL_SET_CHARSET_NAME, "utf8mb4");
    connected_ = mysql_real_connect(handle_.get(), nullptr, user, "", Mysqld::kDatabase, 0,
                                    server.socket().c_str(),
                                    CLIENT_FOUND_ROWS | CLIENT_MULTI_RESULTS) != nullptr;
  }

  Outcome ApplyExceptions() override {
    Outcome chosen =
        Run({.sql = "SELECT 1 FROM DUAL WHERE @@init_connect LIKE '%COLLATE utf8mb4%'"});
    if (chosen.error || !chosen.results.at(0).rows.empty()) return chosen;
    return Run({.sql = "SET NAMES utf8mb4"});
  }

  Outcome Run(const Statement& statement) override {
    if (!connected_) return LastError();
    Outcome outcome =
        statement.parameters.empty() ? RunText(statement.sql) : RunPrepared(statement);
    if (!outcome.error && statement.sql.find(" RETURNING ") != std::string::npos) {
      outcome.rows_affected = outcome.results.at(0).rows.size();
    }
    return outcome;
  }

 private:
  Outcome LastError() {
    MYSQL* handle = handle_.get();
    return MysqlFailure(mysql_errno(handle), mysql_sqlstate(handle), mysql_error(handle));
  }

  Outcome RunText(const std::string& sql) {
    MYSQL* handle = handle_.get();
    if (mysql_real_query(handle, sql.data(), sql.size()) != 0) return LastError();
    Outcome outcome;
    if (mysql_field_count(handle) == 0) outcome.rows_affected = mysql_affected_rows(handle);
    do {
      if (mysql_field_count(handle) != 0 && !FetchText(handle, &outcome)) break;
      if (mysql_more_results(handle) == 0) return outcome;
    } while (mysql_next_result(handle) == 0);
    return LastError();
  }

  Outcome RunPrepared(const Statement& statement) {
    MYSQL_STMT* prepared = mysql_stmt_init(handle_.get());
    const std::unique_ptr<MYSQL_STMT, decltype(&mysql_stmt_close)> owner(prepared,
                                                                         mysql_stmt_close);
    std::vector<MYSQL_BIND> binds;
    for (const Value& value : statement.parameters)
      binds.push_back(std::visit(BindParameter{}, value));
    if (mysql_stmt_prepare(prepared, statement.sql.data(), statement.sql.size()) == 0 &&
        mysql_stmt_bind_param(prepared, binds.data()) == 0 && mysql_stmt_execute(prepared) == 0) {
      Outcome outcome;
      if (mysql_stmt_field_count(prepared) == 0) {
        outcome.rows_affected = mysql_stmt_affected_rows(prepared);
      }
      do {
        if (mysql_stmt_field_count(prepared) != 0 && !FetchPrepared(prepared, &outcome)) break;
        if (mysql_stmt_more_results(prepared) == 0) return outcome;
      } while (mysql_stmt_next_result(prepared) == 0);
    }
    return MysqlFailure(mysql_stmt_errno(prepared), mysql_stmt_sqlstate(prepared),
                        mysql_stmt_error(prepared));
  }

  const std::unique_ptr<MYSQL, decltype(&mysql_close)> handle_{mysql_init(nullptr), mysql_close};
  bool connected_ = false;
};

class MysqlDatabase final : public Database {
 public:
  MysqlDatabase(std::unique_ptr<Mysqld> server, bool is_mariadb)
      : server_(std::move(server)),
        admin_(*server_, Mysqld::kSuperuser),
        is_mariadb_(is_mariadb),
        workload_(MysqlWorkload(is_mariadb)) {}

  const Workload& workload() const override { return workload_; }
  Script Begin(const std::string& characteristics) const override {
    if (characteristics.empty()) return {"START TRANSACTION"};
    return {"SET TRANSACTION " + characteristics, "START TRANSACTION"};
  }
  bool NeedsSavepoint(const std::string& sql) const override { return sql.starts_with("CALL"); }

  std::unique_ptr<ResourceManager> NewAdapter() const override {
    ConnectOptions options = server_->SocketConnectOptions(contract::kCluster, contract::kResource);
    options.user = kUser;
    options.connect_timeout = options.finish_timeout = test_support::kHangTimeout;
    return MakeMysql(std::move(options));
  }
  std::unique_ptr<PlainConnection> Connect() const override {
    return std::make_unique<LibmariadbConnection>(*server_, kUser);
  }

  Outcome Administer(const std::string& sql) override { return admin_.Run({.sql = sql}); }

  std::map<std::string, int64_t> OptimizationCounts() override {
    if (!is_mariadb_) return {};  // On MySQL the adapter keeps no statement prepared.
    // The Com_stmt counters include the SQL commands PREPARE and EXECUTE.
    const int64_t executed = Counter("Com_stmt_execute") - Counter("Com_execute_sql");
    const int64_t prepared = Counter("Com_stmt_prepare") - Counter("Com_prepare_sql");
    return {{"statement cache hit", executed - prepared + Counter("Com_stmt_reprepare")},
            {"XA operation in a routine", Counter("Com_execute_immediate")}};
  }

 private:
  int64_t Counter(const std::string& name) {
    const Outcome status = Administer("SHOW GLOBAL STATUS LIKE '" + name + "'");
    return std::stoll(std::get<std::string>(status.results.at(0).rows.at(0).at(1)));
  }

  const std::unique_ptr<Mysqld> server_;
  LibmariadbConnection admin_;
  const bool is_mariadb_;
  const Workload workload_;
};

}  // namespace

Result<std::unique_ptr<Database>> StartDatabase() {
  test_support::ServerUnderTest kind = test_support::ServersUnderTest().front();
  kind.log_bin = kind.is_mariadb;  // Only there does the binary log affect how values are bound.
  // These make DDL and commits cheap.
  std::map<std::string, std::string> settings = {
      {"innodb-flush-log-at-trx-commit", "2"}, {"innodb-flush-method", "nosync"},
      {"innodb-doublewrite", "OFF"},           {"innodb-file-per-table", "OFF"},
      {"innodb-stats-persistent", "OFF"},      {"innodb-purge-threads", "1"}};
  if (kind.is_mariadb) {
    settings.insert(
        {{"debug-no-sync", "ON"}, {"sync-binlog", "0"}, {"log-bin-trust-function-creators", "ON"}});
  } else {
    // Without the performance schema, the adapter resets its session after every branch.
    settings.insert({{"performance-schema", "ON"},
                     {"performance-schema-instrument", "%=OFF"},
                     {"innodb-log-writer-threads", "OFF"}});
  }
  auto server = kind.Create(settings);
  if (!server.ok()) return server.status();
  return std::unique_ptr<Database>(
      std::make_unique<MysqlDatabase>(*std::move(server), kind.is_mariadb));
}

}  // namespace assent::adapters::differential
