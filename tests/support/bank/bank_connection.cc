#include "tests/support/bank/bank_connection.h"

#include <cppconn/driver.h>

#include "client/mysqlcppconn.h"
#include "client/pqxx.h"
#include "tests/support/bank/bank.h"

namespace assent::test_support {
namespace {

std::string UpdateBalance(int64_t account, int64_t change) {
  const std::string balance = "balance + " + std::to_string(change);
  return "UPDATE accounts SET balance = " + balance + " WHERE id = " + std::to_string(account) +
         " AND " + balance + " >= 0";
}

class PqxxBankConnection final : public BankConnection {
 public:
  PqxxBankConnection(const std::string& url, std::chrono::milliseconds lock_timeout)
      : connection_(url) {
    pqxx::nontransaction(connection_)
        .exec("SET client_min_messages = error; SET lock_timeout = " +
              std::to_string(lock_timeout.count()));
  }

  client::AppSession session() const override { return session_; }

  bool Book(const std::string& transfer, int64_t account, int64_t change) override {
    if (session_->exec(UpdateBalance(account, change)).affected_rows() != 1) return false;
    session_->exec("INSERT INTO transfers(id, account, amount) VALUES (" +
                   session_->quote(transfer) + ", " + std::to_string(account) + ", " +
                   std::to_string(change) + ")");
    return true;
  }

 private:
  pqxx::connection connection_;
  const client::PqxxSession session_{connection_};
};

class MysqlBankConnection final : public BankConnection {
 public:
  MysqlBankConnection(const std::string& url, std::chrono::milliseconds lock_timeout)
      : connection_(get_driver_instance()->connect(url, Mysqld::kSuperuser, "")) {
    connection_->setSchema(Mysqld::kDatabase);
    const std::unique_ptr<sql::Statement> statement(connection_->createStatement());
    statement->execute(
        "SET innodb_lock_wait_timeout = " +
        std::to_string(std::chrono::ceil<std::chrono::seconds>(lock_timeout).count()));
  }

  client::AppSession session() const override { return session_; }

  bool Book(const std::string& transfer, int64_t account, int64_t change) override {
    const std::unique_ptr<sql::Statement> update(session_->createStatement());
    if (update->executeUpdate(UpdateBalance(account, change)) != 1) return false;
    const std::unique_ptr<sql::PreparedStatement> insert(
        session_->prepareStatement("INSERT INTO transfers(id, account, amount) VALUES (?, ?, ?)"));
    insert->setString(1, transfer);
    insert->setInt64(2, account);
    insert->setInt64(3, change);
    insert->execute();
    return true;
  }

 private:
  const std::unique_ptr<sql::Connection> connection_;
  const client::MysqlSession session_{*connection_};
};

}  // namespace

std::unique_ptr<BankConnection> BankConnection::Open(const BankDatabase& database,
                                                     std::chrono::milliseconds lock_timeout) {
  if (database.is_postgres) return std::make_unique<PqxxBankConnection>(database.url, lock_timeout);
  return std::make_unique<MysqlBankConnection>(database.url, lock_timeout);
}

}  // namespace assent::test_support
