// Transfers money on the application's own connections: libpqxx to PostgreSQL, Connector/C++ to
// MariaDB or MySQL. Begin registers both, so this program calls no agent. Both databases have
// accounts(id BIGINT PRIMARY KEY, balance BIGINT).
//
//   app_held COORDINATOR POSTGRESQL_URL MYSQL_URL USER DATABASE FROM TO AMOUNT
//   app_held 127.0.0.1:7400 postgresql://app@127.0.0.1/bank tcp://127.0.0.1:3306 app bank 1 2 50
//
// Exit codes: 0 committed, 1 aborted, 2 usage error or no coordinator, 3 outcome unknown.
#include <cppconn/driver.h>

#include <iostream>
#include <memory>
#include <string>

#include "client/mysqlcppconn.h"
#include "client/pqxx.h"

namespace client = assent::client;

namespace {

int Transfer(char** argv) {
  pqxx::connection postgres(argv[2]);
  std::unique_ptr<sql::Connection> mysql(
      get_driver_instance()->connect(argv[3], argv[4], /*password=*/""));
  mysql->setSchema(argv[5]);
  const client::PqxxSession orders(postgres);
  const client::MysqlSession stock(*mysql);

  auto coordinator = client::Client::Connect({.endpoints = {argv[1]}, .safeguards = true});
  if (!coordinator.ok()) return std::cerr << coordinator.status().ToString() << "\n", 2;

  // An exception or an error rolls both databases back. After a deadlock, Run calls it again.
  const auto move = [&](client::Transaction&) {
    // quote() escapes a value in libpqxx 6 and 7; with 7.10 alone, use exec(sql, pqxx::params).
    const std::string amount = orders->quote(std::string(argv[8]));
    const std::string from = orders->quote(std::string(argv[6]));
    const pqxx::result taken = orders->exec("UPDATE accounts SET balance = balance - " + amount +
                                            " WHERE id = " + from + " AND balance >= " + amount);
    if (taken.affected_rows() != 1) return assent::Aborted("no such account, or not enough money");

    const std::unique_ptr<sql::PreparedStatement> give(
        stock->prepareStatement("UPDATE accounts SET balance = balance + ? WHERE id = ?"));
    give->setString(1, argv[8]);
    give->setString(2, argv[7]);
    return give->executeUpdate() == 1 ? assent::Ok() : assent::Aborted("no such target account");
  };
  const client::RunResult result =
      coordinator->Run({.label = "app_held", .branches = {{"bank_pg", orders}, {"bank_my", stock}}},
                       move, std::chrono::seconds(5));
  if (result.gtrid.empty()) return std::cerr << result.error.ToString() << "\n", 2;
  std::cout << result.ToString() << "\n";
  if (result.unknown()) std::cout << "check later: assentctl show " << result.gtrid << "\n";
  return result.committed() ? 0 : result.aborted() ? 1 : 3;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 9) {
    std::cerr << "usage: app_held COORDINATOR POSTGRESQL_URL MYSQL_URL USER DATABASE FROM TO "
                 "AMOUNT\n";
    return 2;
  }
  try {
    return Transfer(argv);
  } catch (const std::exception& error) {  // From the drivers.
    std::cerr << error.what() << "\n";
    return 1;
  }
}
