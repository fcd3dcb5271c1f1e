// The XA operations that an agent requests of a resource manager (X/Open 1991, "The XA
// Specification"), independent of the database. Adapters classify every result: callers react to
// the enums, and only display `detail`.
//
// THE RULE FOR SQL: in a branch, SQL returns the same results and leaves the same data as on a new
// connection of the same user to the current primary. docs/guides/databases.md ("Sessions") lists
// the exceptions, and the adapter contract's differential test checks the rule. An optimization
// that violates it is removed.
//
// A resource is one database under one Assent name (base/ids.h). A gid is passed as its parts; the
// adapter encodes it for its database (adapters/common/xid.h) and reads back only gids of its own
// cluster and resource.
//
// No exception leaves an adapter. Adapters never reconnect: a lost connection ends its session, and
// the caller opens another.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "adapters/common/password.h"
#include "base/ids.h"
#include "base/status.h"
#include "base/types/branch_words.h"
#include "base/types/checkup.h"
#include "base/types/history.h"
#include "base/types/inspection.h"
#include "base/types/lock_wait.h"
#include "base/types/open_session.h"

namespace assent::adapters {

using branch::Cause;
using branch::CauseName;
using branch::Decision;
using branch::Finish;
using branch::FinishName;
using branch::JournalState;
using branch::Vote;

// ---- Values ---------------------------------------------------------------------------------

// A parameter or result value. Text is UTF-8, and Bytes is binary data. Dates and all other types
// use the database's own text form, so that nothing is rounded.
struct Bytes {
  std::string value;
  bool operator==(const Bytes&) const = default;
};
// An exact numeric parameter, in the syntax of IsDecimal (adapters/common/decimal.h). Results hold
// decimals as text, which is equally exact and supported by every client.
struct Decimal {
  std::string value;
  bool operator==(const Decimal&) const = default;
};
using Value =
    std::variant<std::monostate /* NULL */, bool, int64_t, double, std::string, Bytes, Decimal>;

struct Column {
  std::string name;
  std::string type;  // The database's own name for the type; informative.
};

struct ResultSet {
  std::vector<Column> columns;  // Empty for statements that return no rows.
  std::vector<std::vector<Value>> rows;
  uint64_t rows_affected = 0;
  // The result sets after the first, as from a CALL. The last holds its OUT values, if any.
  std::vector<ResultSet> more_results{};
};

// Limits on one result, including its more_results. A larger result is refused with OUT_OF_RANGE
// and a remedy: see Execute.
inline constexpr size_t kResultRowsMax = 10'000;
inline constexpr size_t kResultBytesMax = 4 << 20;

inline constexpr std::string_view kResultTooLarge =
    "the result has more than 10000 rows or 4 MiB: aggregate or limit the rows in the query";
static_assert(kResultRowsMax == 10'000 && kResultBytesMax == 4 << 20);

// ---- Work errors --------------------------------------------------------------------------------

// The error of a failed operation. `detail` has the database's message and code, for display.
struct WorkError {
  Cause cause = Cause::kNone;
  std::string code;  // SQLSTATE, or "errno/SQLSTATE" for MySQL and MariaDB; may be empty.
  std::string detail;
  bool session_lost = false;  // The session can't be used any more; close it.
  // From Start, with session_lost: the announced work may have run, and its branch may be prepared.
  // Never retry it under the same gid.
  bool unclear = false;
  // From Start, with session_lost: the session no longer equals a new connection, and ran nothing.
  // This is routine, not a failure: start the branch on a new session.
  bool outdated = false;
};

// ---- Results of finishing -----------------------------------------------------------------------

struct FinishAnswer {
  Finish finish = Finish::kTransient;
  std::string code;
  std::string detail;  // The request and the response, for logs, `show` and HEUR.
  bool session_lost = false;
  // The operation certainly had no effect: it was not sent, or the server refused it. If the branch
  // is absent later, this operation did not end it.
  bool no_effect = false;
};

// ---- Work sessions ------------------------------------------------------------------------------

enum class Isolation { kDefault, kReadCommitted, kRepeatableRead, kSerializable };

struct StartOptions {
  Isolation isolation = Isolation::kDefault;
  // Enforced by the server. On MariaDB and MySQL, only this allows a read-only vote.
  bool read_only = false;
  std::optional<std::chrono::milliseconds> lock_timeout;  // At least 1 ms; MySQL rounds up to 1 s.
  // The application did not ask for lock_timeout, so a shorter default of the database applies.
  bool lock_timeout_is_cap = false;
  // With read_only: the branch keeps no change even if its SQL has made it writable.
  bool must_not_write = false;
  // With kSerializable: the branch registers with the OrderGuard, and never votes read-only.
  bool ordered = false;
  // With kRepeatableRead and must_not_write: Start takes the snapshot, on the primary.
  bool snapshot = false;
  // The server may end the session some seconds after this, if the agent has not ended the branch.
  std::optional<std::chrono::steady_clock::time_point> deadline{};
};

// Evidence passes from the vote to DECIDE-C and COMMIT (docs/internals/protocols.md, "Heuristic
// outcomes"). It is opaque outside the adapter that created it.
// - PostgreSQL: "xid=<64-bit xid> sys=<system identifier> db=<oid> tli=<timeline>". The timeline
//   has a leading zero if a synchronous standby has the branch.
// - MySQL: "uuid=<server_uuid>".
// - MariaDB: "id=<identity> conn=<connection that prepared it>@<start>".
// The last two add " witness=row" after the server's name with ConnectOptions::witness, and "
// gtid=<GTID of the prepare>" with a binary log. Evidence of an app-held branch ends in "
// app=holds" or " app=finishes".
using Evidence = std::string;

struct PrepareAnswer {
  Vote vote = Vote::kNo;
  Evidence evidence;  // With kYes.
  // With kNo. The branch is then rolled back, unless session_lost is set: its state is then
  // unknown, and if it is prepared, the recovery scan finds it.
  WorkError error;
  history::Stamp stamp{};  // With kYes.
};

// One statement with native placeholders (PostgreSQL $1, MySQL ?): the arguments of Execute.
struct Statement {
  std::string sql;
  std::vector<Value> parameters;
  bool keep_on_error = false;
};

// The result of a statement, apart from the rows that were sent to a sink.
struct StatementResult {
  uint64_t rows_affected = 0;
  std::optional<WorkError> error;  // As from Execute; the sink may already have received rows.
  std::vector<ResultSet> more_results{};  // As in ResultSet, with the limits of Execute.
};

// Receives the rows of a result that is too large to buffer, in the database's order. A call may
// block on a slow reader. It returns false to reject the remaining rows.
class RowSink {
 public:
  virtual ~RowSink() = default;
  // Called once, before the first row; not called for a statement that returns no rows.
  virtual bool Columns(std::vector<Column> columns) = 0;
  virtual bool Row(std::vector<Value> values) = 0;
};

// The error for the statement named by `what`, whose sink rejected further rows. How much of the
// statement was executed is unknown, and its reader has an incomplete result.
WorkError RowsRejected(const std::string& what);

// Runs one branch at a time on one connection. Not thread-safe, except that Cancel may be called
// from any thread. Calls block on the database.
//
// Life cycle: Start -> Execute* -> (Prepare -> [FinishPrepared]) | Rollback, then Start again.
class WorkSession {
 public:
  virtual ~WorkSession() = default;  // Closes the connection. An unprepared branch rolls back.

  // Announces the calls that the next branch will make unless one fails: these statements in order,
  // and then Prepare if `prepare`. Start may send them all in one round trip, and the later calls
  // then return those results; after a failure, a branch that was prepared is rolled back.
  // `statements` must stay valid until Start returns.
  virtual void Announce(const std::vector<Statement>& statements, bool prepare) {
    (void)statements;
    (void)prepare;
  }

  // The network may have silently dropped a session that has been idle for longer. On PostgreSQL,
  // Start then sends no announced work, so that the branch can be retried on another session.
  static constexpr std::chrono::seconds kTrustedIdleMax{60};

  // Begins a branch. After an error the session is clean again, or session_lost.
  virtual std::optional<WorkError> Start(const Gid& gid, const StartOptions& options) = 0;

  // Runs one statement with native placeholders. After a failed statement the vote is no, even if
  // the database would prepare the branch; `keep_on_error` instead undoes only that statement
  // (savepoint) and continues. An oversized result counts as such a failure only if the query was
  // interrupted, not if the statement ran to completion. Statements that would end or nest the
  // transaction are refused as kMisuse before they are sent if the adapter recognizes them, and
  // detected afterwards otherwise.
  virtual std::variant<ResultSet, WorkError> Execute(const std::string& sql,
                                                     const std::vector<Value>& parameters,
                                                     bool keep_on_error) = 0;

  // Like Execute, for a result of any size: only a small part of it is buffered at a time. A
  // failure of the statement is returned in the result. A sink that rejects further rows ends the
  // statement early: the error is RowsRejected, even with keep_on_error, and the branch can only
  // roll back; the session is then idle, or the error has session_lost. An error of the call itself
  // (UNIMPLEMENTED) means that nothing was sent.
  //
  // The default implementation calls Execute, so the statement completes regardless of the sink.
  virtual Result<StatementResult> ExecuteStreamed(const Statement& statement, RowSink& sink);

  // Ends the work and prepares the branch. Returns kYes only if the database really lists it
  // (PostgreSQL answers PREPARE of a failed transaction with success and the tag ROLLBACK). A
  // branch that the database knows to have written nothing is ended and votes kReadOnly.
  virtual PrepareAnswer Prepare() = 0;

  // Rolls back the unprepared branch. Idempotent. Returns false if the session is lost, which also
  // rolls the branch back.
  virtual bool Rollback() = 0;

  // The server's id for this session. Empty if it is unknown, or the session is using a replica.
  virtual std::string SessionId() const { return ""; }

  // Interrupts the running statement, from another thread. Best effort.
  virtual void Cancel() = 0;

  // Whether a prepared branch stays attached to this session (MariaDB; MySQL with detach off). If
  // so, FinishPrepared must end it, or this session must be closed before another can finish it.
  // False on PostgreSQL and on MySQL with detach on: after a yes vote the session is free for the
  // next Start.
  virtual bool AttachedWhenPrepared() const = 0;

  // Finishes the prepared branch on the session to which it is attached. Only if
  // AttachedWhenPrepared. After session_lost, close this session and continue with a FinishSession.
  virtual FinishAnswer FinishPrepared(Decision decision, const Evidence& evidence,
                                      JournalState journal) = 0;
};

// ---- Finish sessions ---------------------------------------------------------------------------

// A prepared branch as the database lists it.
struct PreparedBranch {
  Gid gid;
  Evidence evidence;                        // The part that the listing provides.
  std::optional<std::chrono::seconds> age;  // If the database records it (PostgreSQL).
};

// A branch that an application prepares on a session of its own (docs/internals/protocols.md 5).
struct AppHeldBranch {
  Gid gid;
  // The server's id for the session, in decimal. Required if a prepared branch stays attached to
  // its session (MariaDB; MySQL with xa_detach_on_prepare off); otherwise it may be empty. It must
  // be read on the session that prepares the branch.
  std::string connection_id;
  bool finished_by_app = false;  // Its session commits it after receiving the decision.
  // A lower bound on the age of connection_id. On a server with a shorter uptime, that id does not
  // name the branch's session.
  std::chrono::milliseconds age{0};
  std::string local_name{};  // Set for a promoted branch that OpenSessions looks for.
};

// One operation of phase two.
struct FinishOrder {
  Decision decision = Decision::kAbort;
  Gid gid;
  Evidence evidence;
  JournalState journal = JournalState::kNothing;  // For a commit.
};

// A session reserved for finishing and recovery, never used for work. Not thread-safe.
class FinishSession {
 public:
  virtual ~FinishSession() = default;

  // Both operations are idempotent. "No such gid" is not a result by itself. The adapter checks the
  // listing (attached or busy -> kTransient), then the server's identity (a standby, or `evidence`
  // from another server -> kTransient), then the evidence. It returns kHazard only if none of them
  // explains the absence.
  //
  // Evidence of an app-held branch changes three things:
  // - If the branch is attached to the application's session, that session is killed first, but
  //   only while the server lists the branch, and only if the id was assigned since the server
  //   started. kRefused names the missing privilege.
  // - If roles own branches (PostgreSQL), the statement runs under the owner's role. kRefused
  //   includes the GRANT if this user is not a member of it.
  // - An absent branch is kDone for Commit if the application was to commit it, as with the
  //   journal's kWill; and for Rollback, because the application may have rolled it back. A server
  //   that records outcomes (PostgreSQL) is still queried, and its answer takes precedence.
  virtual FinishAnswer Commit(const Gid& gid, const Evidence& evidence, JournalState journal) = 0;
  virtual FinishAnswer Rollback(const Gid& gid, const Evidence& evidence) = 0;
  FinishAnswer End(const FinishOrder& order) {
    return order.decision == Decision::kCommit ? Commit(order.gid, order.evidence, order.journal)
                                               : Rollback(order.gid, order.evidence);
  }
  // FinishAll runs up to BatchSizeMax orders in one round trip, and returns their results in order.
  virtual size_t BatchSizeMax() const { return 1; }
  virtual std::vector<FinishAnswer> FinishAll(const std::vector<FinishOrder>& orders) {
    return {End(orders.front())};
  }

  // Lists every prepared gid of this cluster and resource, after verifying that the server is the
  // configured one and the primary. Other gids are neither touched nor returned. The result is in
  // the order in which the server finishes them fastest. UNAVAILABLE: try again later.
  // PERMISSION_DENIED, FAILED_PRECONDITION: an administrator must act.
  virtual Result<std::vector<PreparedBranch>> Recover() = 0;

  // Looks up app-held branches in one listing, and returns a vote for each, in order.
  // - kYes: only if the branch is durably prepared and listed now, on a server that is verified to
  //   be the configured one and the primary. The evidence is valid for Commit and Rollback by any
  //   caller at any time.
  // - kNo with kNotPrepared: not listed; the detail names the listed gids of the same transaction,
  //   in case the gid is wrong.
  // - kNo with kWrongDatabase: listed for another database of the server.
  // - kNo with kPermission: this user could not finish it; the detail has the GRANT.
  // - kNo with kMisuse: connection_id is missing or not a number.
  // - kNo with kConnectionLost: connection_id is older than the server's start or switchover.
  // Errors are those of Recover. No branch has then voted: retry on another session.
  virtual Result<std::vector<PrepareAnswer>> LookUp(const std::vector<AppHeldBranch>& branches) = 0;

  // The evidence for Rollback of an app-held branch that has not voted. It names only the session,
  // so an absence is not a hazard. Does not query the server. Use it at once, on this
  // FinishSession.
  virtual Evidence SessionEvidence(const AppHeldBranch& branch) = 0;

  // Whether this user can finish app-held branches. UNAVAILABLE if the server can't be queried.
  // - A named role: INVALID_ARGUMENT if it does not exist or, with the GRANT, if this user can't
  //   assume it. Always OK where roles own no branches (MySQL, MariaDB).
  // - The empty role, meaning this user: PERMISSION_DENIED with the GRANT if prepared branches stay
  //   attached to their sessions and this user may not see and kill those. Otherwise OK.
  virtual Status CheckRole(const std::string& role) = 0;

  // Identifies the conditions that the session knows of and that only Probe reports, such as a
  // server that is read-only by default, or a prepared branch whose gid is unknown. Probe again
  // when the value changes. Empty if there are none. Sends nothing.
  virtual std::string SeenFindings() const { return ""; }

  // Deletes the witness rows (ConnectOptions::witness) of branches whose outcome will not be
  // queried again. By default there are no such rows.
  virtual Status Forget(const std::vector<Gid>& gids) {
    (void)gids;
    return Ok();
  }
  // Branches of this cluster and resource whose witness row is at least a minute old. Each call
  // returns the next batch. An empty result ends the scan, and the next call restarts it.
  virtual Result<std::vector<Gid>> OldWitnesses() { return std::vector<Gid>(); }

  // The lock waits of the whole server, sampled after the call began. A waiter is reported with
  // every holder of the lock, and with the nearest waiter ahead of it in the queue, through which
  // the others are reachable. At most kLockWaitsMax, the longest waits first.
  // - UNAVAILABLE: try again later.
  // - ABORTED: another client has just read the server's cached data, which is not refreshed yet;
  //   retry on this session after a pause.
  // - PERMISSION_DENIED, FAILED_PRECONDITION: an administrator must act, and the message says how.
  // - UNIMPLEMENTED unless overridden.
  static constexpr size_t kLockWaitsMax = 2'000;
  virtual Result<std::vector<branch::LockWait>> LockWaits();
  // Cancels the waiting statement, unless this particular wait has ended. Errors as above.
  virtual Status EndWait(const branch::LockWait& wait);

  // The other sessions that have a transaction open in this database. `suspects` are branches that
  // will not be begun again, for servers that show a branch only if asked for its gid.
  virtual Result<std::vector<branch::OpenSession>> OpenSessions(
      const std::vector<AppHeldBranch>& /*suspects*/) {
    return std::vector<branch::OpenSession>();
  }
  // Ends a session with a gid or a tag. Returns false if it has left that transaction.
  // PERMISSION_DENIED, FAILED_PRECONDITION: an administrator must act, and the message says how.
  virtual Result<bool> EndSession(const branch::OpenSession& /*session*/) { return false; }

  // Describes the server, and writes the query's mark (docs/internals/history.md). Errors are those
  // of Recover.
  virtual Result<history::Report> CheckHistory(const history::Query& /*query*/) {
    return Status(Code::kUnimplemented, "this kind of database keeps no history");
  }
};

// ---- The resource -------------------------------------------------------------------------------

// A finding of the startup checks. An agent refuses to serve while any is fatal.
struct Finding {
  bool fatal = false;
  std::string name;    // "max_prepared_transactions"
  std::string value;   // "0"
  std::string remedy;  // "set it to 200 and restart the server"
  // The agent still serves, but something is stuck or may be lost unless an operator acts.
  bool urgent = false;
  // Statements with which an administrator applies the remedy, without semicolons.
  std::vector<std::string> sql{};
  // With fatal: the server is not the primary, which is normal during a switchover.
  bool transient = false;
};

struct ProbeReport {
  std::string server;         // "PostgreSQL 15.18", "MariaDB 10.11.19", "MySQL 9.7.4"
  std::string identity;       // See Identity().
  uint32_t prepared_max = 0;  // Prepared branches the server can keep; 0: no limit known.
  // A prepared branch stays attached to its session until the session finishes it or ends (MariaDB;
  // MySQL with xa_detach_on_prepare off).
  bool ties_prepared = false;
  std::vector<Finding> findings;
  // The routines of docs/guides/messages.md are installed.
  bool has_outbox = false;
  bool has_inbox = false;
};

// The result of taking a test branch (adapters/common/trial.h) through the steps of a prepared
// branch whose agent dies.
struct Trial {
  // The last step that succeeded.
  enum class Step { kNothing, kBegun, kPrepared, kReconnected, kFound, kRolledBack };
  Step reached = Step::kNothing;  // kNothing: skipped because of a fatal finding.
  std::string detail{};           // Why the next step failed.
  std::chrono::milliseconds took{0};
};

// The results of testing a live database; adapters/common/diagnosis.h interprets them.
struct Examination {
  ProbeReport report;
  uint64_t prepared_now = 0;                 // Prepared branches of all programs.
  std::chrono::milliseconds clock_ahead{0};  // The server's clock minus the agent's.
  Trial trial;
};

class CurrentServer;
class PromotedNames;

struct ReplicaAddress {
  std::string name;  // HOST:PORT, as configured.
  std::string host;
  uint16_t port = 0;
};

struct ConnectOptions {
  std::string cluster;   // Only gids of this cluster are ours.
  std::string resource;  // Only gids of this resource are ours.
  std::string host;      // Name, address, or the directory/path of a unix socket ("/...").
  uint16_t port = 0;     // 0: the database's default.
  std::string database;
  std::string user;
  Password password;        // From a file or the environment, never from a command line.
  std::string tls_ca_file;  // Set: TLS with verification of CA and host name, or failure.
  std::string identity;     // MariaDB: a configured identity for servers that have none.
  // For MariaDB and MySQL, which keep no record of a branch's outcome: each writing branch inserts
  // a row, which proves its commit. FinishSession::Forget deletes the row.
  bool witness = false;
  bool disposable = false;  // Settings with which a crash loses commits are not fatal.
  std::chrono::milliseconds connect_timeout{5'000};
  // Work sessions only; 0 keeps the database's setting. For a streamed result it limits each batch
  // on PostgreSQL, but the whole result, including the reader's time, on MySQL and MariaDB.
  std::chrono::milliseconds statement_timeout{0};
  // A finish session that waits longer for a reply is lost.
  std::chrono::milliseconds finish_timeout{30'000};
  std::chrono::milliseconds examine_timeout{2'000};  // For each step of Examine.
  // DatabaseUrl::parameters: validated, and named as in libpq for all databases.
  std::map<std::string, std::string> parameters{};
  // MariaDB: the replicas to check for branches that a crash of the primary has left there.
  std::vector<ReplicaAddress> watched_replicas{};
  // Set by the adapter: every new connection reports there which server it has reached.
  std::shared_ptr<CurrentServer> current_server{};
  // Set by the adapter, if its database needs local names.
  std::shared_ptr<PromotedNames> promoted_names{};
};

// A branch about which an operator requests details.
struct InspectedBranch {
  Gid gid;
  Evidence evidence;  // From its vote, if known. Determines the outcome if it is not listed.
  JournalState journal = JournalState::kNothing;
};
struct InspectRequest {
  std::vector<InspectedBranch> branches;
  // Also returns every prepared branch of the cluster in this database, of any resource, without
  // its locks and sessions.
  bool list_all = false;
  // Returns only the outcomes of `branches`, without their locks and sessions, so that the number
  // of queries does not depend on the number of branches. Fails if any of those queries fails.
  bool endings_only = false;
  std::chrono::milliseconds limit{1'500};  // The server's time limit for each query.
  // The evidence in `branches` is that of one-phase commits (Kind::commit_in_one_phase). kAttached
  // then means that the transaction is still open, and kUnknown that its outcome can never be
  // proved.
  bool one_phase = false;
};

// A read-only view of exactly the data that was committed when it was taken. Not thread-safe.
class Snapshot {
 public:
  virtual ~Snapshot() = default;
  // Runs one query, within the limits of Execute.
  virtual std::variant<ResultSet, WorkError> Read(const std::string& sql) = 0;
  // Identifies the time zone of instants that Read prints without an offset. Empty: unknown.
  virtual std::string TimeZone() { return ""; }
  // Interrupts the running statement, from another thread. Best effort.
  virtual void Cancel() = 0;
};

// Makes conflicting branches with StartOptions::ordered commit in the order of their conflicts
// (docs/internals/isolation.md). They cannot prepare while their database has no guard. Not
// thread-safe. Errors are UNAVAILABLE, or FAILED_PRECONDITION with a remedy; close it after one.
class OrderGuard {
 public:
  virtual ~OrderGuard() = default;
  // Whether the guard's table exists. Changes nothing.
  virtual Result<bool> IsInstalled() = 0;
  virtual Status Install() = 0;
  // Fails while branches from before a restart prevent a guard. Changes nothing in the database.
  virtual Status CheckRecovered() { return Ok(); }
  // Establishes or continues the guard. Call it several times a second.
  virtual Status Renew() = 0;
};

// Runs the agent's own SQL on the primary, at READ COMMITTED. A statement commits durably, unless
// it follows a BEGIN. Not thread-safe.
class SqlSession {
 public:
  virtual ~SqlSession() = default;
  // Runs one statement with native placeholders, within ConnectOptions::finish_timeout. The limits
  // of Execute do not apply. Fails if the server is no longer the current primary.
  virtual std::variant<ResultSet, WorkError> Run(const std::string& sql,
                                                 const std::vector<Value>& parameters) = 0;
};

// Thread-safe: sessions may be opened from any thread. Opening blocks on the network.
class ResourceManager {
 public:
  virtual ~ResourceManager() = default;

  virtual std::variant<std::unique_ptr<WorkSession>, WorkError> OpenWorkSession() = 0;
  virtual std::variant<std::unique_ptr<FinishSession>, WorkError> OpenFinishSession() = 0;

  // An identifier that is stable for as long as the data is the same: PostgreSQL's
  // system_identifier and database oid; MySQL's server_uuid; MariaDB's configured identity. It
  // opens a new connection; if that reaches another server, all sessions of the previous server are
  // retired.
  virtual Result<std::string> Identity() = 0;

  // The doctor's checks: durability settings, capacity for prepared branches, privileges, and
  // whether the server is the primary. UNAVAILABLE if the server can't be reached.
  virtual Result<ProbeReport> Probe() = 0;

  // One result for each branch, in order, then those of list_all. Uses a temporary session. Errors
  // are those of FinishSession::Recover. UNIMPLEMENTED unless overridden.
  virtual Result<std::vector<branch::Inspection>> Inspect(const InspectRequest& request);

  // The current position in the server's log: all earlier commits precede it, and all later ones
  // follow it. The format is that of BackupPoint in admin_service.proto. Takes at most `limit`.
  // FAILED_PRECONDITION: there is no log, or this user may not read its position. UNIMPLEMENTED
  // unless overridden.
  virtual Result<std::string> Position(std::chrono::milliseconds limit);

  // Opens a snapshot on its own session. Each of its calls takes at most `limit`. With
  // `of_primary`, fails with kNotPrimary on any other server, which may lack the latest commits.
  // kMisuse unless overridden.
  virtual std::variant<std::unique_ptr<Snapshot>, WorkError> TakeSnapshot(
      std::chrono::milliseconds limit, bool of_primary);

  // Probes the database, then prepares a branch, closes the session, and ends the branch from
  // another. Takes a few seconds at most. Errors are those of Probe, and PERMISSION_DENIED or
  // FAILED_PRECONDITION if the login is refused. UNIMPLEMENTED unless overridden.
  virtual Result<Examination> Examine();

  // Creates the tables that agents keep in the database, as Probe also does, and describes the
  // result for an operator. Errors are those of Examine. By default there are no tables.
  virtual Result<checkup::Check> MakeTables();

  virtual Result<std::unique_ptr<OrderGuard>> OpenOrderGuard() {
    return Status(Code::kUnimplemented, "this kind of database cannot order commits");
  }

  // Errors are those of Examine, and UNAVAILABLE on a server that is not the primary.
  virtual Result<std::unique_ptr<SqlSession>> OpenSqlSession() {
    return Status(Code::kUnimplemented, "this kind of database has no outbox");
  }
};

// The adapters' factories. Neither connects: the first session or Probe does.
std::unique_ptr<ResourceManager> MakePostgres(ConnectOptions options);
std::unique_ptr<ResourceManager> MakeMysql(ConnectOptions options);  // MySQL and MariaDB.

}  // namespace assent::adapters
