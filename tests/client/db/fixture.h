// One cluster on real databases for the whole program, and fresh connections for each test.
#pragma once

#include <cppconn/driver.h>
#include <gmock/gmock.h>

#include <memory>
#include <string>

#include "client/mysqlcppconn.h"
#include "client/pqxx.h"
#include "tests/support/wait.h"
#include "tests/system/system_fixture.h"

namespace assent::client {

class DriversTest : public system_tests::SystemTest {
 protected:
  static void SetUpTestSuite() {
    // Agents must not take over a branch because the test was slow.
    StartHouse({.coordinator_settings = {{"finish_grace_ms", "600000"}}});
  }
  void TearDown() override {
    EXPECT_TRUE(test_support::WaitUntil([] { return PreparedNow() == 0; }));
    EXPECT_TRUE(House().postgres().Execute("DELETE FROM kept").ok());
    EXPECT_TRUE(House().mariadb().Execute("DELETE FROM kept").ok());
  }

  static std::unique_ptr<sql::Connection> ConnectMariadb(bool reconnect = false) {
    sql::ConnectOptionsMap options;
    options["hostName"] =
        sql::SQLString("tcp://127.0.0.1:" + std::to_string(House().mariadb().port()));
    options["userName"] = sql::SQLString(test_support::Mysqld::kSuperuser);
    options["schema"] = sql::SQLString(test_support::Mysqld::kDatabase);
    options["OPT_RECONNECT"] = reconnect;
    return std::unique_ptr<sql::Connection>(get_driver_instance()->connect(options));
  }

  static std::string Insert(const std::string& id) {
    return "INSERT INTO kept VALUES ('" + id + "')";
  }
  static void Send(sql::Connection& connection, const std::string& text) {
    std::unique_ptr<sql::Statement>(connection.createStatement())->execute(text);
  }
  static std::string Send(pqxx::connection& connection, const std::string& text) {
    const pqxx::result result = pqxx::nontransaction(connection).exec(text);
    return result.empty() ? "" : result[0][0].c_str();
  }

  // "<ids in PostgreSQL>|<ids in MariaDB>"
  static std::string Kept() {
    const auto ids = [](const auto& server) {
      std::string text;
      const test_support::Rows rows = server.Query("SELECT id FROM kept ORDER BY id").value();
      for (const auto& row : rows) text += row[0];
      return text;
    };
    return ids(House().postgres()) + "|" + ids(House().mariadb());
  }

  BeginOptions Both() const { return {.branches = {{"bank_pg", pg_}, {"bank_my", my_}}}; }
  // A transaction that has inserted "a" into both databases.
  Transaction BeginWithRows() {
    Result<Transaction> transaction = client_.Begin(Both());
    EXPECT_EQ(transaction.status().message(), "");
    pg_->exec(Insert("a"));
    Send(*my_, Insert("a"));
    return *std::move(transaction);
  }

  Client client_ = Coordinators();
  pqxx::connection postgres_{House().postgres().Url()};
  const std::unique_ptr<sql::Connection> mariadb_ = ConnectMariadb();
  const PqxxSession pg_{postgres_};
  const MysqlSession my_{*mariadb_};
};

inline void PrintTo(const CommitResult& result, std::ostream* out) { *out << result.ToString(); }
inline void PrintTo(const RunResult& result, std::ostream* out) { *out << result.ToString(); }
MATCHER(IsCommitted, "") { return arg.committed(); }
MATCHER(IsAborted, "") { return arg.aborted(); }
MATCHER(IsViolated, "") {
  return arg.atomicity_violated && !arg.aborted() && !arg.abort.retryable() &&
         arg.ToString().find("may have been kept") != std::string::npos;
}

}  // namespace assent::client
