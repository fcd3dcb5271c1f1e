#include <utility>

#include <pqxx/pqxx>

#include "tests/adapters/contract/server.h"
#include "tests/support/wait.h"

namespace assent::adapters::contract {
namespace {

using test_support::PostgresServer;

class PostgresSession final : public AppSession {
 public:
  explicit PostgresSession(const ConnectOptions& options)
      : connection_("host='" + options.host + "' port=" + std::to_string(options.port) +
                    " user=" + options.user + " dbname=" + options.database) {}

  using AppSession::Run;
  bool Run(const std::string& sql) override { return FirstValue(sql).has_value(); }
  std::optional<std::string> FirstValue(const std::string& sql) override {
    try {
      const pqxx::result result = pqxx::nontransaction(connection_).exec(sql);
      return result.empty() || result.columns() == 0 ? "" : result[0][0].c_str();
    } catch (const std::exception&) {
      return std::nullopt;
    }
  }
  std::string id() override { return std::to_string(connection_.backendpid()); }

 private:
  pqxx::connection connection_;
};

Dialect MakeDialect() {
  return {
      .bytes_type = "BYTEA",
      .text_type = "TEXT",
      .list_prepared = "SELECT gid FROM pg_prepared_xacts",
      .end_session = "SELECT pg_terminate_backend({id})",
      .session_lives = "SELECT 1 FROM pg_stat_activity WHERE pid = {id}",
      .sleep = "SELECT pg_sleep(60)",
      .sleeps = "SELECT 1 FROM pg_stat_activity WHERE pid = {id} AND wait_event = 'PgSleep'",
      .same = "a.c::text IS NOT DISTINCT FROM b.c::text",
      .bad_row_4000 = "1 / (4000 - n)",
      .commits_inside = {"CREATE PROCEDURE c{t}() LANGUAGE plpgsql AS 'BEGIN COMMIT; END'",
                         "CALL c{t}()"},
      .locks_inside = {"CREATE FUNCTION l{t}() RETURNS void LANGUAGE plpgsql AS"
                       " 'BEGIN LOCK TABLE {t} IN EXCLUSIVE MODE; END'",
                       "SELECT l{t}()"},
      .updates_twice = {"CREATE FUNCTION u{t}() RETURNS void LANGUAGE plpgsql AS 'BEGIN"
                        " UPDATE {t} SET n = n + 1 WHERE id = 2; INSERT INTO {t} VALUES (1, 9);"
                        " END'",
                        "SELECT u{t}()"},
      .increments =
          "CREATE FUNCTION i{t}() RETURNS int LANGUAGE sql AS"
          " 'UPDATE {t} SET n = n + 1 WHERE id = 2 RETURNING 1'",
      .leftovers =
          {{"a setting", {}, {"SET search_path = nowhere"}, "SHOW search_path"},
           {"the next transactions' isolation",
            {},
            {"SET default_transaction_isolation = 'serializable'"},
            "SHOW default_transaction_isolation"},
           {"a setting that a routine made",
            {"CREATE FUNCTION s{t}() RETURNS text LANGUAGE sql AS"
             " $$ SELECT set_config('session_replication_role', 'replica', false) $$"},
            {"SELECT s{t}()"},
            "SHOW session_replication_role"},
           {"a variable", {}, {"SET my.own = 'x'"}, "SELECT current_setting('my.own', true)"},
           {"a temporary table",
            {},
            {"CREATE TEMP TABLE m{t} (a int)"},
            "SELECT count(*) FROM m{t}"},
           {"the last id",
            {"CREATE TABLE i{t} (id serial)"},
            {"INSERT INTO i{t} DEFAULT VALUES", "SELECT nextval('i{t}_id_seq')"},
            "SELECT lastval()"},
           {"a lock",
            {},
            {"SELECT pg_advisory_lock(4711)"},
            "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND objid = 4711"},
           {"a prepared statement",
            {},
            {"PREPARE q{t} AS SELECT 1"},
            "SELECT count(*) FROM pg_prepared_statements WHERE name = 'q{t}'"},
           {"a role", {"CREATE ROLE r{t}"}, {"SET ROLE r{t}"}, "SELECT current_user::text"}},
      .types = {{"BOOLEAN", {"true", "false", "NULL"}},
                {"SMALLINT", {"-32768", "32767"}},
                {"INTEGER", {"-2147483648", "2147483647"}},
                {"BIGINT", {"-9223372036854775808", "9223372036854775807"}},
                {"NUMERIC",
                 {"'NaN'", "repeat('9', 1000)::numeric",
                  "('-0.' || repeat('0', 999) || '1')::numeric", "1.10"}},
                {"NUMERIC(30, 10)", {"99999999999999999999.9999999999", "-0.0000000001"}},
                {"MONEY", {"'-92233720368547758.08'", "'0.01'"}},
                {"REAL", {"3.4028235e38", "1e-45", "0.1", "'-Infinity'", "'NaN'", "16777217"}},
                {"DOUBLE PRECISION",
                 {"1.7976931348623157e308", "5e-324", "0.1", "'Infinity'", "'-0'", "'NaN'"}},
                {"CHAR(5)", {"'ab'", "''"}},
                {"VARCHAR(9)", {"'NULL'", "''", "E'\\u00fc\\U0001F600'"}},
                {"TEXT", {"E'a\\tb\\nc\\\\ ''\"'", "repeat('x', 100000)", "'$1 ?'"}},
                {"\"char\"", {"'a'"}},
                {"BYTEA", {"'\\x00ff5c27'", "''", "decode(repeat('00', 100000), 'hex')"}},
                {"BIT(3)", {"B'101'"}},
                {"BIT VARYING", {"B''", "repeat('1', 100)::varbit"}},
                {"DATE", {"'4713-01-01 BC'", "'5874897-12-31'", "'infinity'", "'2024-02-29'"}},
                {"TIME", {"'24:00:00'", "'23:59:59.999999'"}},
                {"TIMETZ", {"'00:00:00+15:59:59'", "'24:00:00-15:59'"}},
                {"TIMESTAMP",
                 {"'4713-01-01 00:00:00 BC'", "'294276-12-31 23:59:59.999999'", "'-infinity'"}},
                {"TIMESTAMPTZ", {"'2024-03-31 02:30:00.000001+00'", "'0001-01-01 00:00:00+00 BC'"}},
                {"INTERVAL", {"'-178000000 years'", "'1 mon -2 days +03:04:05.678901'", "'0'"}},
                {"UUID", {"'ffffffff-ffff-ffff-ffff-ffffffffffff'"}},
                {"JSON", {"'{\"a\" : 1.10, \"a\": \"\\u00fc\"}'", "'null'"}},
                {"JSONB", {"'{\"a\": 12345678901234567890.123}'", "'null'"}},
                {"XML", {"'<a b=\"1\">x</a>'"}},
                {"INET", {"'192.168.0.1/24'", "'::ffff:1.2.3.4'"}},
                {"CIDR", {"'10.0.0.0/8'"}},
                {"MACADDR", {"'08:00:2b:01:02:03'"}},
                {"MACADDR8", {"'08:00:2b:01:02:03:04:05'"}},
                {"POINT", {"'(0.1,-1e300)'"}},
                {"LINE", {"'{1,2,3}'"}},
                {"LSEG", {"'[(0,0),(1,1)]'"}},
                {"BOX", {"'(1,1),(0,0)'"}},
                {"PATH", {"'[(0,0),(1,1)]'", "'((0,0),(1,1))'"}},
                {"POLYGON", {"'((0,0),(1,1),(2,0))'"}},
                {"CIRCLE", {"'<(0,0),0.1>'"}},
                {"TSVECTOR", {"'''a b'':1A c'"}},
                {"TSQUERY", {"'a & !b'"}},
                {"PG_LSN", {"'FFFFFFFF/FFFFFFFF'"}},
                {"OID", {"4294967295"}},
                {"REGCLASS", {"'pg_class'"}},
                {"INTEGER[]", {"'{}'", "'{1,NULL,3}'", "'[0:1]={1,2}'"}},
                {"TEXT[][]", {"'{{a,\"b,\\\"\"},{NULL,\"NULL\"}}'"}},
                {"BYTEA[]", {"ARRAY['\\x00ff'::bytea]"}},
                {"INT8RANGE", {"'empty'", "'[-9223372036854775808,)'"}}}};
}

class Postgres final : public Server {
 public:
  static Result<std::unique_ptr<Server>> Make(const std::string& /*name*/) {
    auto server = PostgresServer::Create();
    if (!server.ok()) return server.status();
    // Only processes are killed here. Not on the command line, which a test could not overrule.
    for (const char* sql : {"ALTER SYSTEM SET fsync = off", "SELECT pg_reload_conf()"}) {
      if (Status set = (*server)->Execute(sql); !set.ok()) return set;
    }
    return std::unique_ptr<Server>(new Postgres(*std::move(server)));
  }

  const Kind& kind() const override { return *FindKind("postgresql"); }
  const Dialect& dialect() const override { return dialect_; }
  ConnectOptions Options() const override {
    ConnectOptions options = server_->SocketConnectOptions(kCluster, kResource);
    options.connect_timeout = options.examine_timeout = test_support::kHangTimeout;
    return options;
  }
  std::unique_ptr<AppSession> Connect() const override {
    return std::make_unique<PostgresSession>(Options());
  }
  Status Execute(const std::string& sql) const override { return server_->Execute(sql); }
  Result<test_support::Rows> Query(const std::string& sql) const override {
    return server_->Query(sql);
  }
  void Kill9() override { server_->Kill9(); }
  Status Start() override { return server_->Start(); }

  std::string Native(std::string sql) const override {
    size_t at = 0;
    for (int number = 1; (at = sql.find('?', at)) != std::string::npos; ++number) {
      sql.replace(at, 1, "$" + std::to_string(number));
    }
    return sql;
  }
  std::string Numbers(int digits) const override {
    return "(SELECT generate_series(1, 1" + std::string(digits, '0') + ") AS n) s";
  }

 private:
  explicit Postgres(std::unique_ptr<PostgresServer> server) : server_(std::move(server)) {
    // Multirange types came with PostgreSQL 14.
    if (std::stoi(server_->Query("SHOW server_version_num")->at(0).at(0)) >= 140000) {
      dialect_.types.push_back({"INT4MULTIRANGE", {"'{[1,3),[5,7)}'"}});
    }
  }

  const std::unique_ptr<PostgresServer> server_;
  Dialect dialect_ = MakeDialect();
};

}  // namespace

std::vector<ServerUnderTest> ServersUnderTest() { return {{"postgres", Postgres::Make}}; }

}  // namespace assent::adapters::contract
