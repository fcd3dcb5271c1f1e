// The XA verbs, for any database: what an agent asks of a resource manager (X/Open 1991, "The XA
// Specification"), and the classes of answers it gets. Answers are classified here, never raw:
// callers react to enums, and show `detail` to people.
//
// THE RULE FOR SQL: in a branch, SQL gives the results and leaves the data that it would on a new
// connection of the same user to the current primary. docs/guides/databases.md ("Sessions") lists
// the exceptions, and the adapter contract's differential test checks the rule. An optimization
// that can't keep it is removed.
//
// A resource is one database under one name of ours (base/ids.h). A gid is given by its parts; the
// adapter writes it in its database's form (adapters/xid.h) and reads back only gids of its own
// cluster and resource.
//
// No exception leaves an adapter. Nothing here reconnects by itself: a lost connection ends its
// session, and the caller opens another.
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
using branch::JournalWord;
using branch::Vote;

// ---- Values ---------------------------------------------------------------------------------

// A parameter or a result. Text is UTF-8; bytes are bytes. Dates and every other type travel as the
// database's own text form, so that nothing is rounded.
struct Bytes {
  std::string value;
  bool operator==(const Bytes&) const = default;
};
// A parameter with which the database computes exactly, as IsDecimal (adapters/common/decimal.h)
// has it. Results hold decimals as text, which is as exact, and which every client knows.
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
  // The result sets after the first, as of a CALL. The last holds its OUT values, if it has any.
  std::vector<ResultSet> more_results{};
};

// Rows and bytes of one result, and of its more_results together. More is refused with OUT_OF_RANGE
// and the remedy: see Execute.
inline constexpr size_t kResultRowsMax = 10'000;
inline constexpr size_t kResultBytesMax = 4 << 20;

inline constexpr std::string_view kResultTooLarge =
    "the result has more than 10000 rows or 4 MiB: aggregate or limit the rows in the query";
static_assert(kResultRowsMax == 10'000 && kResultBytesMax == 4 << 20);

// ---- Errors of work ---------------------------------------------------------------------------

// What a failed verb says. `detail` carries the database's message and code, for people.
struct WorkError {
  Cause cause = Cause::kNone;
  std::string code;  // SQLSTATE, or "errno/SQLSTATE" for MySQL and MariaDB; may be empty.
  std::string detail;
  bool session_lost = false;  // The session can't be used any more; close it.
  // Of Start, with session_lost: work that was announced may be done, and its branch prepared.
  // Never try that again under the same gid.
  bool unclear = false;
  // Of Start, with session_lost: the session no longer equals a new connection, and ran nothing.
  // This is routine, not a failure: start the branch on a new session.
  bool outdated = false;
};

// ---- Answers of finishing ----------------------------------------------------------------------

struct FinishAnswer {
  Finish finish = Finish::kTransient;
  std::string code;
  std::string detail;  // What was asked, what came back: for logs, `show` and HEUR.
  bool session_lost = false;
  // The verb surely did nothing: it was not sent, or the server refused it. So if the branch is
  // gone later, that is not this verb's doing.
  bool no_effect = false;
};

// ---- Work sessions ------------------------------------------------------------------------------

enum class Isolation { kDefault, kReadCommitted, kRepeatableRead, kSerializable };

struct StartOptions {
  Isolation isolation = Isolation::kDefault;
  bool read_only = false;  // Enforced by the server; the only basis for a read-only vote on M+M.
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

// Evidence that travels vote -> DECIDE-C -> COMMIT (docs/internals/protocols.md, "Heuristic
// outcomes"). PostgreSQL: "xid=<64-bit xid> sys=<system identifier> db=<oid> tli=<timeline>", where
// a synchronous standby has the branch with a zero before the timeline. MySQL:
// "uuid=<server_uuid>". MariaDB: "id=<identity> conn=<connection that prepared it>@<start>". With
// ConnectOptions::witness both say " witness=row" behind the server's name, and where there is a
// binary log " gtid=<number of the prepare in it>". Of app-held branches, behind that: " app=holds"
// or " app=finishes". Opaque to everybody but the adapter that made it.
using Evidence = std::string;

struct PrepareAnswer {
  Vote vote = Vote::kNo;
  Evidence evidence;  // With kYes.
  WorkError error;    // With kNo. The branch is then rolled back, unless session_lost says that we
                      // don't know: if it is prepared after all, the recovery scan finds it.
  history::Stamp stamp{};  // With kYes.
};

// One statement with native placeholders (PostgreSQL $1, MySQL ?), as Execute takes it in parts.
struct Statement {
  std::string sql;
  std::vector<Value> parameters;
  bool keep_on_error = false;
};

// What is left to say of a statement whose rows have gone to a sink.
struct StatementResult {
  uint64_t rows_affected = 0;
  std::optional<WorkError> error;         // As Execute answers it; rows may have gone out before.
  std::vector<ResultSet> more_results{};  // As in ResultSet, with the limits of Execute.
};

// Takes the rows of a result that is too large to be held, in order, as the database gives them. A
// call may block for as long as its reader is slow. False: nobody wants the rest.
class RowSink {
 public:
  virtual ~RowSink() = default;
  // Once, before the first row; not at all for a statement that returns no rows.
  virtual bool Columns(std::vector<Column> columns) = 0;
  virtual bool Row(std::vector<Value> values) = 0;
};

// Of the statement that `what` names: its sink took no more rows. Nobody can tell how much of it
// was carried out, and its reader lacks rows.
WorkError NotWanted(const std::string& what);

// One branch at a time on one connection. Not thread-safe: one thread at a time; calls block on the
// database. Cancel alone may be called from any thread.
//
// Life: Start -> Execute* -> (Prepare -> [FinishPrepared]) | Rollback, then Start again.
class WorkSession {
 public:
  virtual ~WorkSession() = default;  // Closes the connection. An unprepared branch rolls back.

  // What the next branch will be asked for, as long as nothing fails: these statements, one after
  // the other, and then Prepare if `prepare`. Start may send all of it to the database at once, and
  // what follows is answered from that; after a failure it rolls back what was prepared.
  // `statements` must live until Start returns.
  virtual void Announce(const std::vector<Statement>& statements, bool prepare) {
    (void)statements;
    (void)prepare;
  }

  // A session that has rested for longer may have been cut off by something on the way, without a
  // word: Start then begins alone, so that another session can take over.
  static constexpr std::chrono::seconds kSurelyThere{60};

  // Begins a branch. After an error the session is clean again, or session_lost.
  virtual std::optional<WorkError> Start(const Gid& gid, const StartOptions& options) = 0;

  // Runs one statement with native placeholders. Once one has failed the vote is no, whatever the
  // database would say; `keep_on_error` undoes just that statement and goes on (savepoint). Too
  // large a result fails no statement that could do its work, but a query that was stopped in it.
  // Statements that would end or nest the transaction are refused as kMisuse before they are sent,
  // where the adapter can tell, and found afterwards where it can't.
  virtual std::variant<ResultSet, WorkError> Execute(const std::string& sql,
                                                     const std::vector<Value>& parameters,
                                                     bool keep_on_error) = 0;

  // As Execute, for a result of any size: at no time is more than a small part of it held. What
  // fails within the statement stands in the result. A sink that wants no more ends it early: the
  // error is NotWanted, with keep_on_error too, and the branch can only roll back; the session then
  // is at rest again, or the error says session_lost. An error of the call itself (UNIMPLEMENTED)
  // means that nothing was sent.
  //
  // Unless overridden it is Execute for every statement, which then has been carried out whatever
  // its sink wants.
  virtual Result<StatementResult> ExecuteStreamed(const Statement& statement, RowSink& sink);

  // Ends the work and prepares the branch: kYes only if the database really lists it (PostgreSQL
  // answers PREPARE of a failed transaction with success and the tag ROLLBACK). A branch that the
  // database knows to have written nothing is ended and votes kReadOnly.
  virtual PrepareAnswer Prepare() = 0;

  // Rolls the unprepared branch back. Idempotent. false: the session is lost (and so the branch is
  // rolled back all the same).
  virtual bool Rollback() = 0;

  // As the server counts its sessions; empty: not known, or it works on a replica just now.
  virtual std::string SessionId() const { return ""; }

  // Interrupts the statement that runs, from another thread. Best effort.
  virtual void Cancel() = 0;

  // Whether a prepared branch stays tied to this session (MariaDB; MySQL with detach off): then
  // FinishPrepared must end it, or the session be closed, before any other session can finish it.
  // False on PostgreSQL and detaching MySQL: after a yes this session is free for the next Start.
  virtual bool AttachedWhenPrepared() const = 0;

  // Ends the prepared branch on the session it is attached to. Only if AttachedWhenPrepared. An
  // answer with session_lost: close this session, then go on with a FinishSession.
  virtual FinishAnswer FinishPrepared(Decision decision, const Evidence& evidence,
                                      JournalWord journal) = 0;
};

// ---- Finish sessions ---------------------------------------------------------------------------

// A prepared branch as the database lists it.
struct PreparedBranch {
  Gid gid;
  Evidence evidence;                        // As far as the listing tells.
  std::optional<std::chrono::seconds> age;  // Where the database knows (PostgreSQL).
};

// A branch that an application prepares on a session of its own (docs/internals/protocols.md 5).
struct AppHeldBranch {
  Gid gid;
  // As the server counts its sessions, decimal. Required where a prepared branch is tied to its
  // session (MariaDB; MySQL with xa_detach_on_prepare off), may be empty elsewhere. It must be the
  // session that prepares: asked for on that very session.
  std::string connection_id;
  bool finished_by_app = false;  // Its session commits it, once it has heard the decision.
  // How long ago the session was named, at least: a server that has been up for less has none of
  // that id that is meant.
  std::chrono::milliseconds age{0};
  std::string local_name{};  // Of a promoted branch that OpenSessions looks for.
};

// One verb of phase two.
struct FinishOrder {
  Decision decision = Decision::kAbort;
  Gid gid;
  Evidence evidence;
  JournalWord journal = JournalWord::kNothing;  // For a commit.
};

// A session set apart for finishing and recovery, never lent to work. Not thread-safe.
class FinishSession {
 public:
  virtual ~FinishSession() = default;

  // Each verb is idempotent. "No such gid" is a question: it is answered by listing (attached or
  // busy -> kTransient), by the identity of the server (`evidence` made elsewhere, a standby ->
  // kTransient), then by evidence, and is a kHazard only when all are silent.
  //
  // Evidence of an app-held branch changes three things:
  //  - Where the branch is tied to the application's session, that session is closed first (KILL),
  //    but only while the server lists the branch, and only if the id was given out since the
  //    server started. kRefused names the privilege that this lacks.
  //  - Where roles own branches (PostgreSQL), the verb is sent under the owner's role. kRefused has
  //    the GRANT if this user is no member of it.
  //  - Absence after Commit, if the application was to commit it, is kDone like the journal's
  //    kWill; and after Rollback, since the application may have rolled it back itself. A server
  //    that can tell (PostgreSQL) is still asked, and its word weighs more.
  virtual FinishAnswer Commit(const Gid& gid, const Evidence& evidence, JournalWord journal) = 0;
  virtual FinishAnswer Rollback(const Gid& gid, const Evidence& evidence) = 0;
  FinishAnswer End(const FinishOrder& order) {
    return order.decision == Decision::kCommit ? Commit(order.gid, order.evidence, order.journal)
                                               : Rollback(order.gid, order.evidence);
  }
  // The same for up to so many in one exchange; the answers in order.
  virtual size_t TakesAtOnce() const { return 1; }
  virtual std::vector<FinishAnswer> FinishAll(const std::vector<FinishOrder>& orders) {
    return {End(orders.front())};
  }

  // Every prepared gid of this cluster and resource, on a server that has proved to be the primary
  // and the one configured. Others' are never touched nor returned. In this order the server ends
  // them fastest.
  // UNAVAILABLE: can't tell now. PERMISSION_DENIED, FAILED_PRECONDITION: an administrator must act.
  virtual Result<std::vector<PreparedBranch>> Recover() = 0;

  // Looks app-held branches up, all in one listing: the votes, one for each, in order.
  //  - kYes only for what a server that has proved to be the primary and the one configured lists
  //  as
  //    prepared now, durably. Its evidence is for Commit and Rollback, whoever calls them,
  //    whenever.
  //  - kNo with kNotPrepared: not listed; the detail says which other gids of the same transaction
  //    are (a wrong gid). kWrongDatabase: listed for another database of the server. kPermission:
  //    this user could not end it; the detail has the GRANT. kMisuse: connection_id is missing or
  //    no number. kConnectionLost: it is older than the server's start or switchover.
  // Errors as of Recover, and then nobody has voted: ask again, on another session.
  virtual Result<std::vector<PrepareAnswer>> LookUp(const std::vector<AppHeldBranch>& branches) = 0;

  // The evidence for Rollback of an app-held branch that has not voted: it only names the session,
  // so absence stays harmless. Does not ask the server; for this FinishSession, and at once.
  virtual Evidence SessionEvidence(const AppHeldBranch& branch) = 0;

  // Whether this user can finish app-held branches. UNAVAILABLE if the server can't be asked.
  //  - A named role: INVALID_ARGUMENT if it does not exist or, with the GRANT, if this user can't
  //    assume it. Always OK where roles own no branches (MySQL, MariaDB).
  //  - The empty role, meaning this user: PERMISSION_DENIED with the GRANT if prepared branches
  //    stay tied to their sessions and this user may not see and close those. Otherwise OK.
  virtual Status CheckRole(const std::string& role) = 0;

  // Whether the session has seen a condition that only Probe reports: a server whose transactions
  // are read-only by default, or a prepared branch whose gid is unknown. Sends nothing.
  virtual bool SeesProbeFinding() const { return false; }

  // The rows of ConnectOptions::witness; unless overridden there are none.
  // Deletes those of branches of which nobody will ask any more how they ended.
  virtual Status Forget(const std::vector<Gid>& gids) {
    (void)gids;
    return Ok();
  }
  // Branches of this cluster and resource whose row has stayed for a minute or more. Each call
  // reads on for a bit. None: that was the end, and the next call begins again.
  virtual Result<std::vector<Gid>> Unforgotten() { return std::vector<Gid>(); }

  // Which sessions wait for locks of which others, on all of the server: none of it is older than
  // the call. Each waits for all who hold the lock, and for the nearest of those before it in the
  // queue, through whom the others are found. At most kLockWaitsMax, the longest waits first.
  // UNAVAILABLE: can't tell now. ABORTED: somebody has asked a moment ago, and the server has no
  // news yet; ask again on this session, not at once. PERMISSION_DENIED, FAILED_PRECONDITION: an
  // administrator must act, and the message says how. Unless overridden: UNIMPLEMENTED.
  static constexpr size_t kLockWaitsMax = 2'000;
  virtual Result<std::vector<branch::LockWait>> LockWaits();
  // Cancels the statement that waits so, unless this very wait is over. Errors as above.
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

  // Describes the server, and writes the query's mark (docs/internals/history.md). Errors as of
  // Recover.
  virtual Result<history::Report> CheckHistory(const history::Query& /*query*/) {
    return Status(Code::kUnimplemented, "this kind of database keeps no history");
  }
};

// ---- The resource -------------------------------------------------------------------------------

// Finding of the checks at start. An agent refuses to serve while any is fatal.
struct Finding {
  bool fatal = false;
  std::string name;    // "max_prepared_transactions"
  std::string value;   // "0"
  std::string remedy;  // "set it to 200 and restart the server"
  // It serves all the same, but something is stuck or may get lost before a person acts.
  bool urgent = false;
  // Statements with which an administrator applies the remedy, without semicolons.
  std::vector<std::string> sql{};
  // With fatal: the server is not the primary, which is normal during a switchover.
  bool transient = false;
};

struct ProbeReport {
  std::string server;    // "PostgreSQL 15.18", "MariaDB 10.11.19", "MySQL 9.7.4"
  std::string identity;  // See Identity().
  // Identities of servers that this one has taken over from, with all that was prepared there.
  std::vector<std::string> predecessors{};
  uint32_t prepared_max = 0;  // Prepared branches the server can keep; 0: no limit known.
  // A prepared branch stays tied to its session until that ends it or is gone (MariaDB; MySQL with
  // xa_detach_on_prepare off).
  bool ties_prepared = false;
  std::vector<Finding> findings;
};

// A branch of no transaction (adapters/common/trial.h) through all that befalls a prepared one
// whose agent dies.
struct Trial {
  // The last step that succeeded.
  enum class Step { kNothing, kBegun, kPrepared, kReconnected, kFound, kRolledBack };
  Step reached = Step::kNothing;  // Not tried: a finding is fatal.
  std::string detail{};           // Why the next step failed.
  std::chrono::milliseconds took{0};
};

// What a database shows when it is tried for real; adapters/common/diagnosis.h says what it means.
struct Examination {
  ProbeReport report;
  uint64_t prepared_now = 0;                 // Branches, of whatever program.
  std::chrono::milliseconds clock_ahead{0};  // Of the server, before the agent's.
  Trial trial;
};

class CurrentServer;
class PromotedNames;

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
  // MariaDB and MySQL, which forget how a branch ended: each that writes leaves a row behind if it
  // commits, so that nobody has to guess. FinishSession::Forget deletes it.
  bool witness = false;
  std::chrono::milliseconds connect_timeout{5'000};
  // 0: the database's own setting. Work sessions only. Of a streamed result it limits each batch on
  // PostgreSQL, but all of it on MySQL and MariaDB, with the time that its reader takes.
  std::chrono::milliseconds statement_timeout{0};
  std::chrono::milliseconds finish_timeout{30'000};  // Finish sessions: a verb that hangs is lost.
  std::chrono::milliseconds examine_timeout{2'000};  // For each step of Examine.
  // DatabaseUrl::parameters: validated, and named as in libpq for all databases.
  std::map<std::string, std::string> parameters{};
  // Set by the adapter: every new connection reports there which server it has reached.
  std::shared_ptr<CurrentServer> current_server{};
  // Set by the adapter, if its database needs local names.
  std::shared_ptr<PromotedNames> promoted_names{};
};

// What an operator wants to know of prepared branches.
struct InspectedBranch {
  Gid gid;
  Evidence evidence;  // Of its vote, if known: tells how it ended if it is not listed.
  JournalWord journal = JournalWord::kNothing;
};
struct InspectRequest {
  std::vector<InspectedBranch> branches;
  // In addition, every branch of the cluster that is prepared there, whatever its resource, without
  // its locks and sessions.
  bool list_all = false;
  // Of `branches` only what became of them, without their locks and sessions: some questions to the
  // database, however many there are. An error if any of those has no answer.
  bool endings_only = false;
  std::chrono::milliseconds limit{1'500};  // Of the server's time for each question.
  // Their evidence is that of one-phase commits (Kind::commit_in_one_phase). kAttached then means
  // that the transaction is still open, and kUnknown that its outcome can never be proved.
  bool one_phase = false;
};

// What was committed when it was taken, and nothing else. Nothing can be changed through it. Not
// thread-safe.
class Snapshot {
 public:
  virtual ~Snapshot() = default;
  // One statement that reads, within the limits of Execute.
  virtual std::variant<ResultSet, WorkError> Read(const std::string& sql) = 0;
  // Identifies the time zone of instants that Read prints without an offset. Empty: unknown.
  virtual std::string TimeZone() { return ""; }
  // Ends the statement that runs, from another thread. Best effort.
  virtual void Cancel() = 0;
};

// Makes conflicting branches with StartOptions::ordered commit in the order of their conflicts
// (docs/internals/isolation.md). They cannot prepare while their database has no guard. Not
// thread-safe. Errors are UNAVAILABLE, or FAILED_PRECONDITION with a remedy; close it after one.
class OrderGuard {
 public:
  virtual ~OrderGuard() = default;
  // Whether its table exists. Changes nothing.
  virtual Result<bool> IsInstalled() = 0;
  virtual Status Install() = 0;
  // Establishes or continues the guard. Call it several times a second.
  virtual Status Renew() = 0;
};

// Thread-safe: sessions may be opened from any thread. Opening blocks on the network.
class ResourceManager {
 public:
  virtual ~ResourceManager() = default;

  virtual std::variant<std::unique_ptr<WorkSession>, WorkError> OpenWorkSession() = 0;
  virtual std::variant<std::unique_ptr<FinishSession>, WorkError> OpenFinishSession() = 0;

  // Names the database, the same for as long as it is the same data: PostgreSQL system_identifier
  // and database oid; MySQL server_uuid; MariaDB the configured identity. It opens a new
  // connection; if that reaches another server, all sessions of the previous server are retired.
  virtual Result<std::string> Identity() = 0;

  // The doctor's checks: durable settings, room for prepared branches, privileges, primary or not.
  // UNAVAILABLE when the server can't be reached.
  virtual Result<ProbeReport> Probe() = 0;

  // One answer for each branch, in order, then those of list_all. On a session of its own, closed
  // afterwards. Errors as of FinishSession::Recover. Unless overridden: UNIMPLEMENTED, can't tell.
  virtual Result<std::vector<branch::Inspection>> Inspect(const InspectRequest& request);

  // Where the server's own log stands: before it lies all that is committed by now, and behind it
  // what is committed later. Written as BackupPoint in admin_service.proto says; takes `limit` at
  // most. FAILED_PRECONDITION: there is no log, or this user may not know. Unless overridden:
  // UNIMPLEMENTED.
  virtual Result<std::string> Position(std::chrono::milliseconds limit);

  // Each of its answers takes `limit` at most. On a session of its own. `of_primary`: kNotPrimary
  // where the server is none, which may lack the last commits. Unless overridden: kMisuse, can't
  // tell.
  virtual std::variant<std::unique_ptr<Snapshot>, WorkError> TakeSnapshot(
      std::chrono::milliseconds limit, bool of_primary);

  // Probes the database and then prepares a branch, loses the session, and ends the branch from
  // another. Takes some seconds at most. Errors as of Probe, PERMISSION_DENIED and
  // FAILED_PRECONDITION where it refuses the login. Unless overridden: UNIMPLEMENTED.
  virtual Result<Examination> Examine();

  // Makes the tables that agents keep in the database, which Probe does as well, and says for an
  // operator what came of it. Errors as of Examine. Unless overridden there are none.
  virtual Result<checkup::Check> MakeTables();

  virtual Result<std::unique_ptr<OrderGuard>> OpenOrderGuard() {
    return Status(Code::kUnimplemented, "this kind of database cannot order commits");
  }
};

// Each adapter's maker. Neither connects: the first session or Probe does.
std::unique_ptr<ResourceManager> MakePostgres(ConnectOptions options);
std::unique_ptr<ResourceManager> MakeMysql(ConnectOptions options);  // MySQL and MariaDB.

}  // namespace assent::adapters
