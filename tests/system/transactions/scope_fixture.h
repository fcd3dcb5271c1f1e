// An application with a connection to each database, for the tests of scopes.
#pragma once

#include <cppconn/driver.h>
#include <gmock/gmock.h>

#include <memory>
#include <string>

#include "client/mysqlcppconn.h"
#include "client/pqxx.h"
#include "tests/system/system_fixture.h"

namespace assent::system_tests {

enum class Database { kPostgres, kMariadb };

inline void PrintTo(Database database, std::ostream* out) {
  *out << (database == Database::kPostgres ? "postgres" : "mariadb");
}
inline Database OtherThan(Database database) {
  return database == Database::kPostgres ? Database::kMariadb : Database::kPostgres;
}

class ScopeFixture : public SystemTest {
 protected:
  struct Application {
    Application() { mysql->setSchema(test_support::Mysqld::kDatabase); }

    pqxx::connection postgres{House().postgres().Url()};
    const std::unique_ptr<sql::Connection> mysql{
        get_driver_instance()->connect("unix://" + House().mariadb().socket(), "root", "")};
    const client::PqxxSession pg{postgres};
    const client::MysqlSession my{*mysql};
  };

  void SetUp() override {
    SystemTest::SetUp();
    if (!IsSkipped() && !HasFatalFailure()) app_ = std::make_unique<Application>();
    NextId();
  }
  // Its coordinator does not exist.
  static client::Client Disconnected() {
    return client::Client::Connect(
               {.endpoints = {"127.0.0.1:" + std::to_string(test_support::PickFreePort())},
                .promotion_timeout = std::chrono::milliseconds(100)})
        .value();
  }
  void NextId() {
    static int number = 0;
    id_ = "scope" + std::to_string(++number);
  }

  client::WorkStatus Use(client::Scope& scope, Database database) {
    return database == Database::kPostgres ? scope.Use(Deployment::kPostgresResource, app_->pg)
                                           : scope.Use(Deployment::kMariadbResource, app_->my);
  }
  void Execute(Database database, const std::string& sql) {
    if (database == Database::kPostgres) {
      app_->pg->exec(sql);
    } else {
      std::unique_ptr<sql::Statement>(app_->my->createStatement())->execute(sql);
    }
  }
  // Adds the database to the scope, and inserts id_ there.
  client::WorkStatus Insert(client::Scope& scope, Database database) {
    client::WorkStatus used = Use(scope, database);
    if (used.ok()) Execute(database, "INSERT INTO kept VALUES ('" + id_ + "')");
    return used;
  }
  bool Kept(Database database) const {
    return database == Database::kPostgres ? InPostgres(id_) : InMariadb(id_);
  }

  std::unique_ptr<Application> app_;
  std::string id_;
};

}  // namespace assent::system_tests
