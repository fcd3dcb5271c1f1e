// One connection to MySQL or MariaDB: opening with every safe option, running SQL of our own, and
// turning what the client library says into values.
//
// A session that holds a prepared branch is never made as new: on MariaDB that
// (COM_RESET_CONNECTION and COM_CHANGE_USER) makes XA COMMIT elsewhere answer OK and commit
// nothing. Once it has ended the branch itself, no harm is left.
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
#include "adapters/mysql/errors.h"
#include "adapters/mysql/server_facts.h"
#include "adapters/mysql/statement_cache.h"
#include "adapters/resource_manager.h"

struct st_mysql;  // MYSQL

namespace assent::adapters::mysql {

enum class Purpose {
  kWork,    // Statements may take as long as statement_timeout says.
  kFinish,  // Every answer must come within finish_timeout, or the session is lost.
};

// The name of a database, a role, and so on, as statements take it.
std::string Quoted(const std::string& name);

// Text of a small internal result; nothing for NULL.
using Row = std::vector<std::optional<std::string>>;

// What the server has told of its session by itself, if it was asked to (session_track_*).
struct Tracked {
  bool changed = false;  // Settings, the default database, user variables, temporary tables, ...
  bool foreign_text = false;        // Texts travel in another character set than UTF-8 now.
  bool may_write_for_good = false;  // The transaction has locked a table to write that no rollback
                                    // takes back.
  std::string gtid;                 // Of what this session wrote last to the binary log.
};

// Not thread-safe: one thread at a time.
class Connection {
 public:
  // Connects, with TLS where the server asks for it or the network lies between, and reads the
  // facts. The error always carries session_lost: there is no session.
  static std::variant<std::unique_ptr<Connection>, WorkError> Open(const ConnectOptions& options,
                                                                   Purpose purpose);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // One statement of ours, in the text protocol: XA is refused in the binary one by MySQL.
  std::optional<SqlError> Run(const std::string& sql);
  std::variant<std::vector<Row>, SqlError> Query(const std::string& sql);

  // Checks the statement's tables and privileges without running it.
  std::optional<SqlError> Check(const std::string& sql);

  // Prepares a statement of anybody's, for EXECUTE `name`. MySQL does not accept this form.
  std::optional<SqlError> PrepareAs(const std::string& name, const std::string& sql);
  void Deallocate(const std::string& name);
  // For a query that every branch needs: prepares it, unless it is prepared, or that does not pay.
  void KeepPrepared(const std::string& name, const std::string& sql);
  // The text that runs such a query.
  std::string ExecuteOr(const std::string& name, const std::string& sql) const;
  // Releases all named and cached statements, and keeps none from now on.
  void StopKeeping();
  bool keeps_statements() const { return keeps_statements_; }

  // Several queries in one round trip, on connections of Purpose::kFinish. They run in order up to
  // the first that fails: as many answers as ran, and only the last can be an error.
  std::vector<std::variant<std::vector<Row>, SqlError>> QueryEach(
      const std::vector<std::string>& queries);

  // Sends a query and does not wait for its answer, which the next call reads first. TakePosted has
  // it then; nothing if none was sent since, or it failed.
  void Post(const std::string& sql);
  std::optional<std::vector<Row>> TakePosted();

  // Makes the session as new: its settings, variables, locks, temporary tables and prepared
  // statements are gone. (A role may stay, and init_connect does not run.)
  std::optional<SqlError> Renew();
  // Sets the character set and the collation with which a session starts.
  std::optional<SqlError> SetNames();

  // The library's own connection, with nothing under way; null after a loss.
  st_mysql* Idle();
  // What the library says went wrong there; it marks the connection lost where it means that.
  SqlError Failed();
  SqlError Failed(st_mysql_stmt* statement);

  StatementCache& statements() { return statements_; }
  Tracked& tracked() { return tracked_; }

  // Cancels the statement that runs, over a new connection. From any thread. Best effort.
  void KillQuery() const;

  // Restarts the server's idle timer, and changes nothing that SQL can observe in the session.
  void Touch();
  // Whether the server has ended this idle session meanwhile; it is marked lost then.
  bool HasEnded();
  // After a loss every call fails at once: nothing here reconnects.
  // A finish connection is also lost at its next call once it is superseded: that server's word
  // counts no more.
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
    kIfOffered,  // Not verified: whoever only listens learns nothing.
    kVerified,   // By the CA and the name of the host.
  };

  Connection(const ConnectOptions& options, Purpose purpose)
      : options_(options), purpose_(purpose) {}
  std::optional<SqlError> SetUp();  // After the login.
  std::optional<SqlError> Connect(Purpose purpose, Tls tls);
  std::optional<SqlError> ConnectAsTheServerLikes(Purpose purpose);
  // A host that vanished without a word must not hold a session for ever.
  void KeepAlive();
  // Where the server has autocommit off, any look at a table would begin a transaction. Then XA
  // verbs fail, and what is written outside of branches is lost.
  std::optional<SqlError> CommitEachStatement();
  SqlError Noted(SqlError error);
  // All results of what was sent last.
  std::vector<std::variant<std::vector<Row>, SqlError>> ReadAnswers();

  const ConnectOptions options_;
  const Purpose purpose_;
  const MonotonicTime opened_ = std::chrono::steady_clock::now();  // Before the login.
  std::optional<uint64_t> generation_;                             // Of CurrentServer.
  std::unique_ptr<st_mysql, Close> handle_;
  StatementCache statements_;    // Prepared on handle_.
  std::set<std::string> named_;  // By PrepareAs.
  bool keeps_statements_ = true;
  ServerFacts facts_;
  Login login_;
  Tracked tracked_;
  bool lost_ = false;
  bool posted_ = false;  // Its answer has not been read.
  std::optional<std::vector<Row>> posted_answer_;
};

}  // namespace assent::adapters::mysql
