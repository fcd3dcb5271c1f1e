// A connection to PostgreSQL that wraps libpq. It enforces the configured timeouts, and never
// reconnects.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "adapters/common/session_reuse.h"
#include "adapters/postgres/connection/settings.h"
#include "adapters/postgres/sql/evidence.h"
#include "adapters/postgres/sql/result.h"
#include "adapters/postgres/sql/values.h"
#include "adapters/resource_manager.h"
#include "base/mutex.h"

struct pg_cancel;  // libpq's PGcancel.
struct pg_conn;    // libpq's PGconn.

namespace assent::adapters::postgres {

// An error from the server or from libpq.
struct Failure {
  std::string code;  // SQLSTATE; empty if the connection broke.
  std::string message;
  bool lost = false;  // The connection is lost, and can't be used again.

  // "message (code)"
  std::string Text() const;
  // For a statement outside a branch.
  WorkError ToWorkError() const;
};

template <typename T>
using Outcome = std::variant<T, Failure>;

// The results of several statements up to the first failure, and that failure.
struct Answers {
  std::vector<PgResult> results;
  std::optional<Failure> failure;
};

// A server's version, identity and replication state.
struct ServerFacts {
  int version = 0;  // 150020
  bool in_recovery = false;
  ServerIdentity identity;
  uint32_t timeline = 0;     // The current timeline, or a SubstituteTimeline; 0 in recovery.
  bool synchronous = false;  // Commits of this session wait for a synchronous standby.
  uint64_t written_to = 0;   // The end of the WAL; 0 in recovery or without the WAL functions.
  // The position up to which the server had replayed the previous timeline, if it was promoted
  // since its last start.
  std::optional<uint64_t> took_over_at;

  bool has_position() const { return written_to != 0; }
};

// ServerFacts::synchronous, as an expression.
inline constexpr char kSynchronous[] =
    "pg_catalog.current_setting('synchronous_standby_names') <> ''"
    " AND pg_catalog.current_setting('synchronous_commit') NOT IN ('off', 'local')";

// Parses an LSN such as "0/3000160". Returns 0 if the text has no slash.
uint64_t LsnOf(std::string_view text);

// The select list for ServerFacts, and its parser, which reads the first columns of the first row.
std::string FactsColumns(bool reads_wal);
ServerFacts FactsOf(const PgResult& result);
inline constexpr int kFactsColumns = 8;

// The first version with xid8 and pg_current_xact_id_if_assigned().
inline constexpr int kVersionMin = 130000;

// Not thread-safe, except for Cancel. A call that times out is cancelled, and if the server still
// does not respond, the connection is closed. Closing it without a cancel would leak the session: a
// backend that waits for a standby does not notice that its client has disconnected.
class Connection {
 public:
  static std::variant<std::unique_ptr<Connection>, WorkError> Open(const ConnectOptions& options,
                                                                   Purpose purpose);
  ~Connection();

  // Runs several statements in one round trip with the simple protocol, and stops at the first
  // failure. Only for the adapter's own statements.
  Answers RunAll(const std::string& sql) { return Simple(sql, WaitPolicy::kLimited); }
  // Like RunAll, but returns only the failure or the last statement's result.
  Outcome<PgResult> Run(const std::string& sql);
  // Like RunAll, for PREPARE TRANSACTION. There is no time limit while the server is working, but
  // the wait for a synchronous standby is limited to finish_timeout.
  Answers RunPrepare(const std::string& sql) { return Simple(sql, WaitPolicy::kWhileWorking); }

  // Receives each row as a single-row result. Returns false to reject the remaining rows.
  using TakeRow = std::function<bool(const PgResult& row)>;
  // Runs exactly one statement with the extended protocol. Rows are not buffered: the returned
  // result has only their columns. If `take` rejects further rows, the statement is cancelled and
  // fails with 57014, unless it has already completed.
  Outcome<PgResult> RunOne(const std::string& sql, const Parameters& parameters,
                           const TakeRow& take);

  // Sends the statements together, but runs them independently: a failed statement does not prevent
  // the others from running.
  std::vector<Outcome<PgResult>> RunEach(const std::vector<std::string>& statements);

  // Call it outside a transaction block.
  Outcome<ServerFacts> Facts();
  // False once the WAL functions are known to be refused. Facts() tries them.
  bool reads_wal() const { return reads_wal_; }
  // The current value of ServerFacts::synchronous. Also false if the query fails.
  bool IsSynchronous();

  // May be called from any thread. The interrupted call waits for Cancel to return, so that the
  // cancel request can't affect a later statement.
  void Cancel() EXCLUDES(mutex_);
  void Drop() EXCLUDES(mutex_);  // Closes the connection.
  // A superseded finish connection also counts as lost: its server is no longer authoritative.
  bool lost() const {
    return connection_ == nullptr || (purpose_ == Purpose::kFinish && superseded());
  }
  // A newer connection to the same address has reached another server.
  bool superseded() const;
  bool too_old() const { return IsTooOld(opened_, options_.current_server.get()); }
  bool takes_rows() const {  // See CurrentServer.
    return options_.current_server != nullptr && options_.current_server->takes_rows();
  }

  // Whether the server has sent an unsolicited message, which usually means that the session ended.
  bool has_unread_input() const;

  // The process id of this session's backend.
  int backend() const { return backend_; }
  // In microseconds since 1970.
  const std::string& server_start() const { return server_start_; }
  // The connection goes through a connection pooler.
  bool behind_pooler() const { return behind_pooler_; }
  // As in LoginFacts.
  bool connection_check() const { return connection_check_; }

  // True unless a statement has changed client_encoding.
  bool text_is_utf8() const;
  // Servers report it from version 14 on.
  bool defaults_to_read_only() const;

  // The notices received since the last ForgetReports(). They are recognized by the server function
  // that raised them, because their texts are translated.
  struct Reports {
    // A NOTIFY or LISTEN is pending until COMMIT. With trace_notify the server reports each one,
    // even inside functions and triggers.
    bool notified = false;
    // A wait for the synchronous standby was interrupted: the operation has taken effect, but
    // possibly only on this server.
    bool unreplicated = false;
  };
  const Reports& reports() const { return reports_; }
  void ForgetReports() { reports_ = {}; }

 private:
  friend class Pipeline;

  enum class WaitPolicy { kLimited, kWhileWorking };
  struct Close {
    void operator()(pg_conn* connection) const;
  };

  Connection(const ConnectOptions& options, Purpose purpose);

  Answers Simple(const std::string& sql, WaitPolicy wait_policy);
  // Reads all results of a query. `sent` is the return value of libpq's send function.
  Answers Collect(int sent, WaitPolicy wait_policy, const TakeRow* take);
  // Reads the result of one statement of a pipeline. A statement that was skipped after an earlier
  // failure yields a Failure without a code.
  Outcome<PgResult> TakeOne(WaitPolicy wait_policy);
  // Reads the marker of a pipeline's synchronization point. Returns false if that is not next.
  bool TakeSync();
  // Call it after reading the last result of a pipeline.
  void EndPipeline() EXCLUDES(mutex_);
  void LeavePipeline(bool ended) EXCLUDES(mutex_);
  // Converts an error result. An error without a SQLSTATE comes from libpq and leaves the session
  // in an unknown state, so the connection counts as lost.
  Failure FailureOf(const pg_result* result) const;
  // Waits until PQgetResult would not block. Returns false if that times out even after a cancel.
  bool Await(WaitPolicy wait_policy);
  bool WaitsForStandby() const;
  void SendCancel(std::chrono::milliseconds limit) EXCLUDES(mutex_);

  const ConnectOptions options_;
  const Purpose purpose_;
  const MonotonicTime opened_ = std::chrono::steady_clock::now();  // Before the login.
  std::optional<uint64_t> generation_;                             // From CurrentServer::Reached.
  const std::chrono::milliseconds limit_;  // The timeout of each wait for the server; 0: none.
  std::unique_ptr<pg_conn, Close> connection_;
  int backend_ = 0;
  std::string server_start_;
  bool behind_pooler_ = false;
  bool connection_check_ = false;
  bool reads_wal_ = false;
  Reports reports_;

  // Held while a cancel request is in progress. Each call acquires it before returning.
  Mutex mutex_;
  std::shared_ptr<pg_cancel> cancel_ GUARDED_BY(mutex_);
  // A cancel request timed out. It may still arrive, and interrupt a later statement.
  bool cancel_unconfirmed_ GUARDED_BY(mutex_) = false;
};

}  // namespace assent::adapters::postgres
