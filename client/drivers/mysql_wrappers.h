// Connector/C++'s interfaces, forwarded through a MysqlGuard.
#pragma once

#include <cppconn/connection.h>
#include <cppconn/prepared_statement.h>

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "client/drivers/mysql_guard.h"

namespace assent::client::internal {

using SqlText = const sql::SQLString&;

// A statement that is created in a branch works only in that branch.
template <typename Interface>
class MysqlStatement : public Interface {
 public:
  MysqlStatement(std::shared_ptr<MysqlGuard> guard, sql::Connection* view, Interface* raw)
      : guard_(std::move(guard)), view_(view), raw_(raw), owner_(guard_->branch()) {}

  bool execute(SqlText text) override {
    return guard_->Run(owner_, text, [&] { return raw_->execute(text); });
  }
  sql::ResultSet* executeQuery(SqlText text) override {
    return guard_->Run(owner_, text, [&] { return raw_->executeQuery(text); });
  }
  int executeUpdate(SqlText text) override {
    return guard_->Run(owner_, text, [&] { return raw_->executeUpdate(text); });
  }
  bool getMoreResults() override { return Watch(&Interface::getMoreResults); }
  sql::ResultSet* getResultSet() override { return Watch(&Interface::getResultSet); }
  sql::Connection* getConnection() override { return view_; }
  Interface* setResultSetType(sql::ResultSet::enum_type type) override {
    raw_->setResultSetType(type);
    return this;
  }

  void cancel() override { raw_->cancel(); }
  void clearWarnings() override { raw_->clearWarnings(); }
  void close() override { raw_->close(); }
  size_t getFetchSize() override { return raw_->getFetchSize(); }
  unsigned getMaxFieldSize() override { return raw_->getMaxFieldSize(); }
  uint64_t getMaxRows() override { return raw_->getMaxRows(); }
  unsigned getQueryTimeout() override { return raw_->getQueryTimeout(); }
  sql::ResultSet::enum_type getResultSetType() override { return raw_->getResultSetType(); }
  uint64_t getUpdateCount() override { return raw_->getUpdateCount(); }
  const sql::SQLWarning* getWarnings() override { return raw_->getWarnings(); }
  void setCursorName(SqlText name) override { raw_->setCursorName(name); }
  void setEscapeProcessing(bool enable) override { raw_->setEscapeProcessing(enable); }
  void setFetchSize(size_t rows) override { raw_->setFetchSize(rows); }
  void setMaxFieldSize(unsigned bytes) override { raw_->setMaxFieldSize(bytes); }
  void setMaxRows(unsigned rows) override { raw_->setMaxRows(rows); }
  void setQueryTimeout(unsigned seconds) override { raw_->setQueryTimeout(seconds); }

 protected:
  template <typename Method, typename... Arguments>
  auto Watch(Method method, const Arguments&... arguments) {
    return guard_->Watch(owner_, [&] { return (*raw_.*method)(arguments...); });
  }

  const std::shared_ptr<MysqlGuard> guard_;
  sql::Connection* const view_;
  const std::unique_ptr<Interface> raw_;
  const uint64_t owner_;
};

class MysqlPreparedStatement final : public MysqlStatement<sql::PreparedStatement> {
 public:
  using Raw = sql::PreparedStatement;
  MysqlPreparedStatement(std::shared_ptr<MysqlGuard> guard, sql::Connection* view, Raw* raw,
                         std::string text)
      : MysqlStatement(std::move(guard), view, raw), text_(std::move(text)) {}

  using MysqlStatement::execute;
  using MysqlStatement::executeQuery;
  using MysqlStatement::executeUpdate;
  bool execute() override {
    return guard_->Run(owner_, text_, [&] { return raw_->execute(); });
  }
  sql::ResultSet* executeQuery() override {
    return guard_->Run(owner_, text_, [&] { return raw_->executeQuery(); });
  }
  int executeUpdate() override {
    return guard_->Run(owner_, text_, [&] { return raw_->executeUpdate(); });
  }

  void clearParameters() override { raw_->clearParameters(); }
  sql::ResultSetMetaData* getMetaData() override { return raw_->getMetaData(); }
  sql::ParameterMetaData* getParameterMetaData() override { return raw_->getParameterMetaData(); }
  void setBigInt(unsigned at, SqlText value) override { Watch(&Raw::setBigInt, at, value); }
  void setBlob(unsigned at, std::istream* value) override { Watch(&Raw::setBlob, at, value); }
  void setBoolean(unsigned at, bool value) override { Watch(&Raw::setBoolean, at, value); }
  void setDateTime(unsigned at, SqlText value) override { Watch(&Raw::setDateTime, at, value); }
  void setDouble(unsigned at, double value) override { Watch(&Raw::setDouble, at, value); }
  void setInt(unsigned at, int32_t value) override { Watch(&Raw::setInt, at, value); }
  void setUInt(unsigned at, uint32_t value) override { Watch(&Raw::setUInt, at, value); }
  void setInt64(unsigned at, int64_t value) override { Watch(&Raw::setInt64, at, value); }
  void setUInt64(unsigned at, uint64_t value) override { Watch(&Raw::setUInt64, at, value); }
  void setString(unsigned at, SqlText value) override { Watch(&Raw::setString, at, value); }
  void setNull(unsigned at, int type) override { Watch(&Raw::setNull, at, type); }

 private:
  const std::string text_;
};

// The driver's own savepoints refuse to work in autocommit mode, also inside XA.
class MysqlSavepoint final : public sql::Savepoint {
 public:
  explicit MysqlSavepoint(std::string name) : name_(std::move(name)) {}
  int getSavepointId() override {
    throw sql::InvalidArgumentException("a named savepoint has no ID");
  }
  sql::SQLString getSavepointName() override { return name_; }

 private:
  const std::string name_;
};

class MysqlView final : public sql::Connection {
 public:
  explicit MysqlView(std::shared_ptr<MysqlGuard> guard)
      : guard_(std::move(guard)), raw_(guard_->raw()) {}

  sql::Statement* createStatement() override {
    return guard_->Watch(0, [&] {
      return new MysqlStatement<sql::Statement>(guard_, this, raw_.createStatement());
    });
  }
  sql::PreparedStatement* prepareStatement(SqlText text) override { return Prepare(text); }
  sql::PreparedStatement* prepareStatement(SqlText text, int keys) override {
    return Prepare(text, keys);
  }
  sql::PreparedStatement* prepareStatement(SqlText text, int* columns) override {
    return Prepare(text, columns);
  }
  sql::PreparedStatement* prepareStatement(SqlText text, int type, int concurrency) override {
    return Prepare(text, type, concurrency);
  }
  sql::PreparedStatement* prepareStatement(SqlText text, int type, int concurrency,
                                           int holdability) override {
    return Prepare(text, type, concurrency, holdability);
  }
  sql::PreparedStatement* prepareStatement(SqlText text, sql::SQLString* columns) override {
    return Prepare(text, columns);
  }

  bool getAutoCommit() override { return !guard_->nested(); }
  void setAutoCommit(bool on) override { guard_->SetNested(!on); }
  void commit() override { guard_->EndNested(/*commit=*/true); }
  void rollback() override { guard_->EndNested(/*commit=*/false); }
  sql::Savepoint* setSavepoint() override {
    return setSavepoint("assent_" + std::to_string(++savepoints_));
  }
  sql::Savepoint* setSavepoint(SqlText name) override {
    guard_->Run("SAVEPOINT " + Quoted(name));
    return new MysqlSavepoint(name);
  }
  void rollback(sql::Savepoint* to) override {
    guard_->Run("ROLLBACK TO " + Quoted(to->getSavepointName()));
  }
  void releaseSavepoint(sql::Savepoint* savepoint) override {
    guard_->Run("RELEASE SAVEPOINT " + Quoted(savepoint->getSavepointName()));
  }

  void close() override { guard_->Refuse("close()"); }
  bool reconnect() override { guard_->Refuse("reconnect()"); }
  // The server would apply it only to the next transaction.
  void setTransactionIsolation(sql::enum_transaction_isolation level) override {
    if (guard_->branch() != 0) guard_->Refuse("setTransactionIsolation()");
    raw_.setTransactionIsolation(level);
  }
  void setSchema(SqlText schema) override {
    guard_->Watch(0, [&] { raw_.setSchema(schema); });
  }
  sql::Connection* setClientOption(SqlText name, const void* value) override {
    raw_.setClientOption(name, value);
    return this;
  }
  sql::Connection* setClientOption(SqlText name, SqlText value) override {
    raw_.setClientOption(name, value);
    return this;
  }

  void clearWarnings() override { raw_.clearWarnings(); }
  sql::SQLString getCatalog() override { return raw_.getCatalog(); }
  sql::Driver* getDriver() override { return raw_.getDriver(); }
  sql::SQLString getSchema() override { return raw_.getSchema(); }
  sql::SQLString getClientInfo() override { return raw_.getClientInfo(); }
  void getClientOption(SqlText name, void* value) override { raw_.getClientOption(name, value); }
  sql::SQLString getClientOption(SqlText name) override { return raw_.getClientOption(name); }
  sql::DatabaseMetaData* getMetaData() override { return raw_.getMetaData(); }
  sql::enum_transaction_isolation getTransactionIsolation() override {
    return raw_.getTransactionIsolation();
  }
  const sql::SQLWarning* getWarnings() override { return raw_.getWarnings(); }
  bool isClosed() override { return raw_.isClosed(); }
  bool isReadOnly() override { return raw_.isReadOnly(); }
  bool isValid() override { return raw_.isValid(); }
  sql::SQLString nativeSQL(SqlText text) override { return raw_.nativeSQL(text); }
  void setCatalog(SqlText catalog) override { raw_.setCatalog(catalog); }
  void setHoldability(int holdability) override { raw_.setHoldability(holdability); }
  void setReadOnly(bool on) override { raw_.setReadOnly(on); }

 private:
  template <typename... Arguments>
  sql::PreparedStatement* Prepare(SqlText text, Arguments... arguments) {
    return guard_->Watch(0, [&] {
      return new MysqlPreparedStatement(guard_, this, raw_.prepareStatement(text, arguments...),
                                        text);
    });
  }

  static std::string Quoted(const std::string& name) {
    std::string quoted = "`";
    for (const char c : name) quoted.append(c == '`' ? 2 : 1, c);
    return quoted + "`";
  }

  const std::shared_ptr<MysqlGuard> guard_;
  sql::Connection& raw_;
  uint64_t savepoints_ = 0;
};

}  // namespace assent::client::internal
