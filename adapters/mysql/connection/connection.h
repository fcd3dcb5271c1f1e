// One connection to MySQL or MariaDB. It connects with safe options, runs the adapter's own SQL,
// and converts the client library's results and errors to values.
//
// A session that holds a prepared branch is never reset: on MariaDB, after COM_RESET_CONNECTION or
// COM_CHANGE_USER, XA COMMIT from another session returns OK and commits nothing. A reset is safe
// once the session has finished the branch itself.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "adapters/common/session_reuse.h"
#include "adapters/mysql/connection/errors.h"
#include "adapters/mysql/connection/server_facts.h"
#include "adapters/mysql/connection/statement_cache.h"
#include "adapters/resource_manager.h"

struct st_mysql;  // MYSQL

namespace assent::adapters::mysql {

enum class Purpose {
  kWork,    // Statements are limited by statement_timeout.
  kFinish,  // Every reply must arrive within finish_timeout, or the session is lost.
};

// Quotes an identifier, such as the name of a database or a role.
std::string Quoted(const std::string& name);

// A row of a small internal result, as text; nullopt for NULL.
using Row = std::vector<std::optional<std::string>>;

// Session state that the server reports if tracking is enabled (session_track_*).
struct Tracked {
  bool changed = false;  // Settings, the default database, user variables, temporary tables, ...
  bool charset_changed = false;  // The session's character set is no longer UTF-8.
  bool may_write_nontransactional =
      false;         // The transaction has write-locked a non-transactional table.
  std::string gtid;  // Of this session's last write to the binary log.
};

// Not thread-safe: one thread at a time.
class Connection {
 public:
  // Connects, with TLS if the server requires it or is remote, and reads the ServerFacts. An error
  // always has session_lost.
  static std::variant<std::unique_ptr<Connection>, WorkError> Open(const ConnectOptions& options,
                                                                   Purpose purpose);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // Runs one internal statement in the text protocol: MySQL refuses XA in the binary protocol.
  std::optional<SqlError> Run(const std::string& sql);
  std::variant<std::vector<Row>, SqlError> Query(const std::string& sql);

  // Checks the statement's tables and privileges without running it.
  std::optional<SqlError> Check(const std::string& sql);

  // Prepares any statement for EXECUTE `name`. MySQL does not accept this form.
  std::optional<SqlError> PrepareAs(const std::string& name, const std::string& sql);
  void Deallocate(const std::string& name);
  // Prepares a query that every branch needs, unless it is already prepared or caching is off.
  void KeepPrepared(const std::string& name, const std::string& sql);
  // The SQL that runs such a query: EXECUTE `name` if it is prepared, otherwise `sql`.
  std::string ExecuteOr(const std::string& name, const std::string& sql) const;
  // Releases all named and cached statements, and keeps none from now on.
  void DisableStatementCache();
  bool keeps_statements() const { return keeps_statements_; }

  // Runs several queries in one round trip, on connections of Purpose::kFinish. They run in order
  // until one fails. Returns a result for each query that ran; only the last can be an error.
  std::vector<std::variant<std::vector<Row>, SqlError>> QueryEach(
      const std::vector<std::string>& queries);

  // Sends a query without waiting for its result, which the next call reads first. TakePosted then
  // returns it; nullopt if no query was posted since, or it failed.
  void Post(const std::string& sql);
  std::optional<std::vector<Row>> TakePosted();

  // Resets the session: drops its settings, variables, locks, temporary tables and prepared
  // statements. (A role may remain, and init_connect does not run.)
  std::optional<SqlError> Renew();
  // Sets the character set and the collation with which a session starts.
  std::optional<SqlError> SetNames();

  // The library's handle, with no query pending; null if the connection is lost.
  st_mysql* Idle();
  // The library's last error. Marks the connection lost if the error implies that.
  SqlError Failed();
  SqlError Failed(st_mysql_stmt* statement);

  StatementCache& statements() { return statements_; }
  Tracked& tracked() { return tracked_; }

  // Cancels the running statement, over a new connection. Thread-safe. Best effort.
  void KillQuery() const;

  // Restarts the server's idle timer, and changes nothing that SQL can observe in the session.
  void Touch();
  // Whether the server has closed this idle session. If so, it is marked lost.
  bool HasEnded();
  // Once the connection is lost, every call fails at once: it never reconnects. A superseded finish
  // connection becomes lost at its next call, because its server is no longer authoritative.
  bool lost() const { return lost_; }
  // A newer connection to the same address has reached another server.
  bool superseded() const;
  bool too_old() const { return IsTooOld(opened_, options_.current_server.get()); }
  void MarkLost() { lost_ = true; }

  const ServerFacts& facts() const { return facts_; }
  const ConnectOptions& options() const { return options_; }
  const Login& login() const { return login_; }
  int socket() const;

 private:
  struct Close {
    void operator()(st_mysql* handle) const;
  };
  enum class Tls {
    kOff,
    kIfOffered,  // Not verified: protects only against passive eavesdropping.
    kVerified,   // Against the CA and the host name.
  };

  Connection(const ConnectOptions& options, Purpose purpose)
      : options_(options), purpose_(purpose) {}
  std::optional<SqlError> SetUp();  // After the login.
  std::optional<SqlError> Connect(Purpose purpose, Tls tls);
  std::optional<SqlError> ConnectNegotiatingTls(Purpose purpose);
  // Enables TCP keepalives, so that a host that vanishes silently can't block a session forever.
  void KeepAlive();
  // Turns autocommit on. Without it, any table access would begin a transaction: XA statements
  // would then fail, and writes outside branches would be lost.
  std::optional<SqlError> EnableAutocommit();
  SqlError MarkLostIfFatal(SqlError error);
  // Reads all results of the last request.
  std::vector<std::variant<std::vector<Row>, SqlError>> ReadAnswers();

  const ConnectOptions options_;
  const Purpose purpose_;
  const MonotonicTime opened_ = std::chrono::steady_clock::now();  // Before the login.
  std::optional<uint64_t> generation_;                             // Of CurrentServer.
  std::unique_ptr<st_mysql, Close> handle_;
  StatementCache statements_;    // Prepared on handle_.
  std::set<std::string> named_;  // The names of statements from PrepareAs.
  bool keeps_statements_ = true;
  ServerFacts facts_;
  Login login_;
  Tracked tracked_;
  bool lost_ = false;
  bool posted_ = false;  // The result of Post has not been read.
  std::optional<std::vector<Row>> posted_answer_;
};

}  // namespace assent::adapters::mysql
