// The guards behind MysqlSession. The server refuses COMMIT, ROLLBACK and DDL inside XA, but it
// prepares a branch in which a statement has failed. This class remembers such failures.
#pragma once

#include <cppconn/connection.h>
#include <cppconn/exception.h>
#include <cppconn/resultset.h>
#include <cppconn/statement.h>

#include <algorithm>
#include <atomic>
#include <cctype>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "client/drivers/mysql_calls.h"
#include "client/session_guard.h"

namespace assent::client {

struct MysqlOptions {
  // Also detects failures on the underlying sql::Connection, from the server's session counters.
  // Costs three queries for each branch. Turn it off if stored programs handle errors themselves.
  bool check_raw_connection = true;
};

namespace internal {

class MysqlGuard final : public SessionGuard {
 public:
  MysqlGuard(sql::Connection& connection, MysqlOptions options)
      : connection_(connection), options_(options), connection_id_(ReadConnectionId()) {}

  sql::Connection& raw() const { return connection_; }
  uint64_t connection_id() const { return connection_id_; }
  // Numbers the branches of this session. 0 between them.
  uint64_t branch() const { return branch_; }

  // Runs a call of the application and remembers its error. `owner` is the branch that the calling
  // object belongs to, or 0 for any.
  template <typename Call>
  auto Watch(uint64_t owner, Call call) {
    const std::lock_guard lock(mutex_);
    if (owner != 0 && owner != branch_) {
      throw sql::SQLException(
          "the Assent transaction of this statement has ended: create the statement again",
          "25000");
    }
    // With OPT_RECONNECT, which can't be read, the next statement would run outside the branch.
    constexpr int kServerGone = 2006;
    if (lost_)
      throw sql::SQLException("the connection was lost: open a new one", "HY000", kServerGone);
    try {
      return call();
    } catch (const std::exception& error) {
      const WorkError failure = Classify(error).value_or(MisuseError(error.what()));
      if (!failure_) failure_ = failure;
      if (failure.cause == BranchCause::kConnectionLost) lost_ = true;
      throw;
    }
  }

  // As Watch, for a call that executes `text`.
  template <typename Call>
  auto Run(uint64_t owner, const std::string& text, Call call) {
    return Watch(owner, [&] {
      if (branch_ == 0) {
        throw sql::SQLException(
            "the MysqlSession is not in an active Assent transaction: pass it to Begin, Run or "
            "Enlist first",
            "25000");
      }
      const std::vector<std::string> words = FirstWords(text);
      const auto saved = savepoints_.find(words.back());
      const bool undoes = words[0] == "rollback" && saved != savepoints_.end();
      if (words[0] == "xa" || words[0] == "commit" || (words[0] == "rollback" && words.size() < 3))
        Refuse(text);
      if (words[0] == "savepoint") CheckRawConnection();
      auto result = call();
      nested_work_ = true;
      if (words[0] == "savepoint") savepoints_[words.back()] = failure_;
      calls_.NoteStatement(words);
      if (undoes) {
        failure_ = saved->second;
        failure_count_ = ReadFailureCount();
      }
      return result;
    });
  }
  void Run(const std::string& text) {
    Run(0, text, [&] { return Send(text); });
  }

  // Throws, and prevents the commit whatever follows.
  [[noreturn]] void Refuse(const std::string& what) {
    const std::lock_guard lock(mutex_);
    misuse_ = MisuseError(what +
                          " is not allowed on a MysqlSession: end the Assent transaction, and call "
                          "it on the underlying connection");
    throw sql::SQLException(misuse_->status.message(), "25000");
  }

  // A local transaction, from setAutoCommit(false) to commit() or rollback(), is a savepoint.
  bool nested() const { return nested_; }
  void SetNested(bool nested) {
    const std::lock_guard lock(mutex_);
    if (nested && !nested_) {
      Run("SAVEPOINT assent_nested");
      nested_work_ = false;
    }
    nested_ = nested;
  }
  void EndNested(bool commit) {
    const std::lock_guard lock(mutex_);
    if (!nested_) Refuse(commit ? "commit()" : "rollback()");
    Run(commit ? "SAVEPOINT assent_nested" : "ROLLBACK TO assent_nested");
    nested_work_ = false;
  }

  const void* connection() const override { return &connection_; }
  std::optional<Dialect> dialect() const override { return Dialect::kMysql; }
  std::optional<uint64_t> warnings() const override { return 0; }

  std::string Execute(const std::string& text) override {
    const std::lock_guard lock(mutex_);
    const std::unique_ptr<sql::Statement> statement(connection_.createStatement());
    if (!statement->execute(text)) return {};
    const std::unique_ptr<sql::ResultSet> rows(statement->getResultSet());
    return rows != nullptr && rows->next() ? rows->getString(1).asStdString() : "";
  }

  std::optional<WorkError> RunSavepointStatement(const std::string& text) override {
    const std::lock_guard lock(mutex_);
    if (suspended_) return SessionGuard::RunSavepointStatement(text);
    try {
      const bool had_work = nested_work_;
      Run(text);
      nested_work_ = had_work;
      return std::nullopt;
    } catch (const std::exception& error) {
      // A deadlock removes the savepoints, and is the cause to report.
      return failure_.value_or(MisuseError(error.what()));
    }
  }

  std::optional<WorkError> Begun() override {
    const std::lock_guard lock(mutex_);
    attached_ = true;
    failure_count_ = ReadFailureCount();
    branch_ = ++branches_;
    return std::nullopt;
  }
  void Prepared() override {
    const std::lock_guard lock(mutex_);
    prepared_ = true;
  }
  void Ended() override {
    const std::lock_guard lock(mutex_);
    attached_ = false;
  }

  std::optional<WorkError> Classify(const std::exception& error) const override {
    const auto* failed = dynamic_cast<const sql::SQLException*>(&error);
    if (failed == nullptr) return std::nullopt;
    constexpr int kXaerOutside = 1400;
    if (failed->getErrorCode() == kXaerOutside) {
      return MisuseError("the connection is already in a transaction: end it before enlisting");
    }
    return MysqlError(failed->getErrorCode(), failed->getSQLState(), error.what());
  }

  // XA START refuses a connection that is in a transaction.
  std::optional<WorkError> Admit() override {
    const std::lock_guard lock(mutex_);
    try {
      if (ReadConnectionId() != connection_id_) {
        return MisuseError("the connection has reconnected: create a new MysqlSession for it");
      }
    } catch (const sql::SQLException&) {
      if (!connection_.isClosed() && !connection_.isValid()) connection_.close();
      throw;
    }
    failure_ = misuse_ = std::nullopt;
    savepoints_.clear();
    calls_ = {};
    nested_ = prepared_ = lost_ = suspended_ = recount_ = false;
    return std::nullopt;
  }

  std::optional<WorkError> Seal() override {
    if (branch_.exchange(0) == 0) return std::nullopt;
    const std::unique_lock lock(mutex_, std::try_to_lock);
    if (!lock) {
      WorkError error = MisuseError("a statement was still running: wait for it before the commit");
      error.cause = BranchCause::kStatementRunning;
      return error;
    }
    if (misuse_) return misuse_;
    CheckRawConnection();
    if (!failure_ && calls_.WereCrossed([this] { return ReadRollbackCount(); }))
      return misuse_ = RollbackAcrossCallError();
    if (!failure_ && nested_ && nested_work_) {
      return MisuseError(
          "work after setAutoCommit(false) was not ended with commit() or rollback()");
    }
    return failure_;
  }

  std::optional<WorkError> Suspend(bool undo) override {
    std::optional<WorkError> refusal = Seal();
    if (refusal && refusal->cause == BranchCause::kStatementRunning) return refusal;
    const std::lock_guard lock(mutex_);
    suspended_ = true;
    if (!undo || misuse_ || (refusal && IsRetryable(refusal->cause))) return refusal;
    failure_ = std::nullopt;
    recount_ = true;
    return std::nullopt;
  }
  void Resume() override {
    const std::lock_guard lock(mutex_);
    savepoints_.clear();
    calls_ = {};
    nested_ = suspended_ = false;
    branch_ = ++branches_;
  }

  std::optional<WorkError> NoteCall() override {
    const std::lock_guard lock(mutex_);
    if (branch_ != 0) calls_.NoteCall([this] { return ReadRollbackCount(); });
    return std::nullopt;
  }

  // A connection that still holds its branch can't be reused, and a reset would lose the branch.
  void Release() override {
    const std::lock_guard lock(mutex_);
    if (!std::exchange(attached_, false) || connection_.isClosed() || Detached()) return;
    if (!prepared_) EndSession();
    connection_.close();
  }

  void Close() override {
    const std::lock_guard lock(mutex_);
    if (!connection_.isClosed()) connection_.close();
  }

 private:
  // In Connector/C++ 1.1, close() keeps the session until the connection is destroyed. Agents end
  // the session of a prepared branch, but not that of an interrupted local commit.
  void EndSession() {
    try {
      const std::unique_ptr<sql::Statement> statement(connection_.createStatement());
      statement->execute("KILL CONNECTION CONNECTION_ID()");
    } catch (const sql::SQLException&) {
      return;  // The server also reports success as an error.
    }
  }

  // In lower case, without quotes. Never empty. A savepoint statement that this does not recognize
  // undoes no failure.
  static std::vector<std::string> FirstWords(const std::string& text) {
    constexpr size_t kBytes = 128;
    std::string start = text.substr(0, kBytes);
    std::ranges::transform(start, start.begin(), [](unsigned char c) {
      return c == '`' || c == ';' ? ' ' : static_cast<char>(std::tolower(c));
    });
    std::istringstream in(start);
    std::vector<std::string> words;
    for (std::string word; in >> word;) words.push_back(word);
    if (words.empty()) words.emplace_back();
    return words;
  }

  bool Send(const std::string& text) const {
    return std::unique_ptr<sql::Statement>(connection_.createStatement())->execute(text);
  }

  template <typename OnRow>
  void Query(const char* text, OnRow on_row) const {
    const std::unique_ptr<sql::Statement> statement(connection_.createStatement());
    const std::unique_ptr<sql::ResultSet> rows(statement->executeQuery(text));
    while (rows->next()) on_row(*rows);
  }

  uint64_t Sum(const char* text, uint32_t column) const {
    uint64_t sum = 0;
    Query(text, [&](sql::ResultSet& row) { sum += row.getUInt64(column); });
    return sum;
  }

  // Some proxies answer a bare CONNECTION_ID() themselves.
  uint64_t ReadConnectionId() const { return Sum("SELECT CONNECTION_ID() + 0", 1); }

  bool Detached() const {
    try {
      return prepared_ && Sum("SELECT @@xa_detach_on_prepare", 1) == 1;
    } catch (const sql::SQLException&) {
      return false;  // MariaDB has no such variable.
    }
  }

  // Statements that the storage engine undid, and attempts to end the transaction. The query also
  // clears the list of SHOW ERRORS.
  uint64_t ReadFailureCount() const {
    if (!options_.check_raw_connection) return 0;
    return Sum(
        "SHOW SESSION STATUS WHERE Variable_name IN ('Handler_rollback', 'Com_begin', "
        "'Com_commit', 'Com_rollback')",
        2);
  }

  // The query clears the list of SHOW ERRORS, so that is read first.
  uint64_t ReadRollbackCount() {
    CheckRawConnection();
    return Sum("SHOW SESSION STATUS WHERE Variable_name = 'Com_rollback_to_savepoint'", 2);
  }

  void CheckRawConnection() {
    if (std::exchange(recount_, false)) failure_count_ = ReadFailureCount();
    if (failure_ || !options_.check_raw_connection) return;
    Query("SHOW ERRORS LIMIT 1",
          [&](sql::ResultSet& row) { failure_ = MysqlError(row.getInt(2), "", row.getString(3)); });
    if (failure_ || ReadFailureCount() == failure_count_) return;
    failure_ = MisuseError(
        "a statement, commit() or rollback() failed on the underlying sql::Connection; to recover "
        "from an error, roll back "
        "to a savepoint through the MysqlSession");
    failure_->cause = BranchCause::kStatementFailed;
  }

  sql::Connection& connection_;
  const MysqlOptions options_;
  const uint64_t connection_id_;
  std::atomic<uint64_t> branch_ = 0;

  std::recursive_mutex mutex_;  // Held while the connection is used; guards the members below.
  uint64_t branches_ = 0;
  uint64_t failure_count_ = 0;
  std::optional<WorkError> failure_;
  std::optional<WorkError> misuse_;
  std::map<std::string, std::optional<WorkError>> savepoints_;  // failure_ when each was set.
  MysqlCalls calls_;
  bool nested_ = false;
  bool nested_work_ = false;
  bool lost_ = false;
  bool attached_ = false;
  bool prepared_ = false;
  bool suspended_ = false;
  bool recount_ = false;  // An undone call has changed the counters of ReadFailureCount.
};

}  // namespace internal
}  // namespace assent::client
