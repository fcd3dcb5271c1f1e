// One connection to PostgreSQL, with libpq kept behind it: every wait has an end, and nothing
// reconnects by itself.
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
#include "adapters/postgres/evidence.h"
#include "adapters/postgres/result.h"
#include "adapters/postgres/settings.h"
#include "adapters/postgres/values.h"
#include "adapters/resource_manager.h"
#include "base/mutex.h"

struct pg_cancel;  // libpq's PGcancel.
struct pg_conn;    // libpq's PGconn.

namespace assent::adapters::postgres {

// What came back instead of a result.
struct Failure {
  std::string code;  // SQLSTATE; empty if the connection broke.
  std::string message;
  bool lost = false;  // The connection is gone and this object is of no more use.

  // "message (code)"
  std::string Text() const;
  // For a statement outside a branch.
  WorkError ToWorkError() const;
};

template <typename T>
using Outcome = std::variant<T, Failure>;

// What came of several statements: the results of those that succeeded, and why the next did not.
struct Answers {
  std::vector<PgResult> results;
  std::optional<Failure> failure;
};

// What a server says of itself.
struct ServerFacts {
  int version = 0;  // 150020
  bool in_recovery = false;
  ServerIdentity identity;
  uint32_t timeline = 0;     // Where it writes, or a SubstituteTimeline; 0 in recovery.
  bool synchronous = false;  // Commits of this session wait for a synchronous standby.
  uint64_t written_to = 0;   // Where its log ends; 0 in recovery and without WAL functions.
  // How far it had read the log of the timeline before, if it was promoted since its last start.
  std::optional<uint64_t> took_over_at;

  bool has_position() const { return written_to != 0; }
};

// ServerFacts::synchronous, as an expression.
inline constexpr char kSynchronous[] =
    "pg_catalog.current_setting('synchronous_standby_names') <> ''"
    " AND pg_catalog.current_setting('synchronous_commit') NOT IN ('off', 'local')";

// A position in the server's log, as it writes one: "0/3000160". 0: it is none.
uint64_t LsnOf(std::string_view text);

// What to select, and how to read it from the first columns of the first row.
std::string FactsColumns(bool reads_wal);
ServerFacts FactsOf(const PgResult& result);
inline constexpr int kFactsColumns = 8;

// xid8 and pg_current_xact_id_if_assigned() came with this version.
inline constexpr int kVersionMin = 130000;

// Not thread-safe, Cancel excepted. A call that the server leaves without an answer for too long is
// cancelled, and if that does not help either, the connection is dropped. (To drop it alone would
// leave its session behind: who waits for a standby does not notice that his client is gone.)
class Connection {
 public:
  static std::variant<std::unique_ptr<Connection>, WorkError> Open(const ConnectOptions& options,
                                                                   Purpose purpose);
  ~Connection();

  // The simple protocol: several statements in one round trip, up to the first that fails. For our
  // own statements only.
  Answers RunAll(const std::string& sql) { return Simple(sql, Patience::kLimited); }
  // The last one's result.
  Outcome<PgResult> Run(const std::string& sql);
  // As RunAll, for PREPARE TRANSACTION: that may take as long as it works, but wait for a
  // synchronous standby no longer than finish_timeout.
  Answers RunPrepare(const std::string& sql) { return Simple(sql, Patience::kWhileItWorks); }

  // Gets each row of a result, as a result of one row. False: no more are wanted.
  using TakeRow = std::function<bool(const PgResult& row)>;
  // The extended protocol: exactly one statement. No row is kept, the result that is returned has
  // only their columns. If no more are wanted the statement is cancelled, which fails it (57014),
  // unless the server had come to its end.
  Outcome<PgResult> RunOne(const std::string& sql, const Parameters& parameters,
                           const TakeRow& take);

  // Each by itself, as Run, but sent together: what fails keeps none of the others from being done.
  std::vector<Outcome<PgResult>> RunEach(const std::vector<std::string>& statements);

  // Outside of a transaction block.
  Outcome<ServerFacts> Facts();
  // False once the WAL functions are known to be refused. Facts() tries them.
  bool reads_wal() const { return reads_wal_; }
  // ServerFacts::synchronous as of now; false also if the server can't be asked.
  bool IsSynchronous();

  // From any thread. A verb that it ends returns after it, so that it can't hit another.
  void Cancel() EXCLUDES(mutex_);
  void Drop() EXCLUDES(mutex_);  // Closes the connection.
  // A finish connection is also lost once it is superseded: that server's word counts no more.
  bool lost() const {
    return connection_ == nullptr || (purpose_ == Purpose::kFinish && superseded());
  }
  // A newer connection to the same address has reached another server.
  bool superseded() const;
  bool too_old() const { return IsTooOld(opened_, options_.current_server.get()); }

  // Whether the server has said something though nobody asked: mostly that the session is over.
  bool has_news() const;

  // The server's process for this session.
  int backend() const { return backend_; }
  // In microseconds since 1970.
  const std::string& server_start() const { return server_start_; }
  // Something between us and the server answers for it: a connection pooler.
  bool behind_pooler() const { return behind_pooler_; }
  // As in LoginFacts.
  bool connection_check() const { return connection_check_; }

  // Nothing but SET client_encoding makes it otherwise.
  bool text_is_utf8() const;
  // Servers report it from version 14 on.
  bool defaults_to_read_only() const;

  // What the server has reported beside its answers since the last ForgetReports(). Known by the
  // function that reports it, since the texts are translated.
  struct Reports {
    // NOTIFY or LISTEN waits for COMMIT. With trace_notify the server reports each, also inside
    // functions and triggers.
    bool notified = false;
    // A wait for the synchronous standby was broken off: what was to be done is done, but on this
    // server alone.
    bool unreplicated = false;
  };
  const Reports& reports() const { return reports_; }
  void ForgetReports() { reports_ = {}; }

 private:
  friend class Pipeline;

  enum class Patience { kLimited, kWhileItWorks };
  struct Close {
    void operator()(pg_conn* connection) const;
  };

  Connection(const ConnectOptions& options, Purpose purpose);

  Answers Simple(const std::string& sql, Patience patience);
  // Gathers what was sent for. `sent`: what libpq answered to the sending.
  Answers Collect(int sent, Patience patience, const TakeRow* take);
  // The answer to one statement of a pipeline. What was skipped, as one before it had failed, is a
  // Failure without a code.
  Outcome<PgResult> TakeOne(Patience patience);
  // What stands behind the answers up to a synchronization.
  bool TakeSync();
  // Behind the last answer of a pipeline.
  void EndPipeline() EXCLUDES(mutex_);
  void LeavePipeline(bool ended) EXCLUDES(mutex_);
  // What a result that is none says. Without a code it comes from libpq, and leaves a session of
  // which nothing is known.
  Failure FailureOf(const pg_result* result) const;
  // Until there is a result to be had. False: in vain.
  bool Await(Patience patience);
  bool WaitsForStandby() const;
  void SendCancel(std::chrono::milliseconds limit) EXCLUDES(mutex_);

  const ConnectOptions options_;
  const Purpose purpose_;
  const MonotonicTime opened_ = std::chrono::steady_clock::now();  // Before the login.
  std::optional<uint64_t> generation_;                             // Of CurrentServer.
  const std::chrono::milliseconds limit_;  // Of one silence of the server; 0: none.
  std::unique_ptr<pg_conn, Close> connection_;
  int backend_ = 0;
  std::string server_start_;
  bool behind_pooler_ = false;
  bool connection_check_ = false;
  bool reads_wal_ = false;
  Reports reports_;

  // Held while a cancel is under way; the end of each call waits for it.
  Mutex mutex_;
  std::shared_ptr<pg_cancel> cancel_ GUARDED_BY(mutex_);
  // A cancel had no answer in time: it may still come, and hit whatever runs then.
  bool cancel_astray_ GUARDED_BY(mutex_) = false;
};

}  // namespace assent::adapters::postgres
