// Enlists a connection of MySQL Connector/C++ 1.1 to MariaDB or MySQL. Link assent::mysqlcppconn.
//
//   MysqlSession stock(*connection);
//   auto transaction = client.Begin({.branches = {{"stock_my", stock}}});
//   std::unique_ptr<sql::PreparedStatement> update(stock->prepareStatement("UPDATE ..."));
#pragma once

#include <memory>
#include <string>

#include "client/assent.h"
#include "client/drivers/mysql_guard.h"
#include "client/drivers/mysql_wrappers.h"

namespace assent::client {

// A handle: copies share one state. Keep it as long as the connection, which must outlive it and
// its transactions. Throws sql::SQLException.
class MysqlSession : public AppSession {
 public:
  explicit MysqlSession(sql::Connection& connection, MysqlOptions options = {})
      : MysqlSession(std::make_shared<internal::MysqlGuard>(connection, options)) {}

  // A guarded view of the connection. Its statements run only while the session is enlisted, and
  // each of their errors prevents the commit unless a rollback to a savepoint undoes it.
  sql::Connection& operator*() const { return *view_; }
  sql::Connection* operator->() const { return view_.get(); }

  // Publishes in the branch, and returns the message's UUID. Fails like any other statement.
  std::string Publish(const Message& message) const {
    const Publication publication(message, Dialect::kMysql);
    std::unique_ptr<sql::Statement>(view_->createStatement())->execute(publication.WithLiterals());
    return publication.id();
  }

 private:
  explicit MysqlSession(const std::shared_ptr<internal::MysqlGuard>& guard)
      : AppSession(guard->connection_id(), guard),
        view_(std::make_shared<internal::MysqlView>(guard)) {}

  std::shared_ptr<internal::MysqlView> view_;
};

}  // namespace assent::client
