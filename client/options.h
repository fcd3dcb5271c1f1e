// Options of libassent. All times are durations on the monotonic clock; wall time plays no part.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "client/app_session.h"
#include "client/value.h"

namespace assent::client {

// PEM files; none for a plain connection. New connections use files that were replaced.
struct TlsOptions {
  std::string ca_file;    // The authorities that may sign the server's certificate.
  std::string cert_file;  // Our own certificate and its key, if servers ask for it.
  std::string key_file;
  // The name that the server's certificate must carry. Empty: the host of the endpoint.
  std::string server_name;
};

struct ClientOptions {
  // Nodes of one group of coordinators, "host:port", any order. The client finds the leader.
  std::vector<std::string> endpoints = {"127.0.0.1:7400"};
  TlsOptions tls;
  // The timeout of one attempt. Commit may take prepare_timeout and apply_wait of the coordinator
  // (10 s and 5 s); less than their sum only causes retries.
  std::chrono::milliseconds try_timeout{20'000};
  // How long Begin is repeated while no coordinator answers or one is at a limit.
  std::chrono::milliseconds begin_retry_for{10'000};
  // How long the destructor of an unfinished Transaction tries to roll it back. Failing that, the
  // coordinator does so at the transaction's deadline.
  std::chrono::milliseconds destructor_timeout{1'000};
  // For Client::Agents: "ADDRESS" or "RESOURCE=ADDRESS". The coordinators name the agents of a
  // resource to which no entry applies.
  std::vector<std::string> agents = {};
  // How long the promotion of a local transaction waits for a leader, with its locks held.
  std::chrono::milliseconds promotion_timeout{2'000};
  // How many lent sessions (see Loan) wait for their callers' decisions, and for how long. Beyond
  // these limits an agent finishes the branch. 0 sessions: it always does.
  size_t held_sessions_max = 64;
  std::chrono::milliseconds hold_timeout{2'000};
  // Refuses code that could give a wrong result, instead of logging a warning. Connect also sets it
  // if ASSENT_SAFEGUARDS is 1.
  bool safeguards = false;
  // At most 128 bytes, and equal in all replicas. Services need different names to share a resource
  // or an idempotency key. If it is empty, Connect reads ASSENT_SERVICE.
  std::string service = {};
  // In Client::ServeCall: the longest wait for a database lock, or for another call of the same
  // transaction. At most 1 h. 0: the database's own setting.
  std::chrono::milliseconds join_lock_timeout{5'000};

  // Reads ASSENT_COORDINATORS, ASSENT_AGENTS, ASSENT_TLS_* and ASSENT_JOIN_LOCK_TIMEOUT_MS.
  // INVALID_ARGUMENT names the variable.
  static Result<ClientOptions> FromEnvironment();
};

struct AgentOptions {
  std::string endpoint = "127.0.0.1:7410";  // "host:port" or "unix:/path/to/socket".
  TlsOptions tls;                           // Not for unix sockets.
  // How long Open and Execute are retried (with the same open_id or seq, so that nothing is done
  // twice) after a lost reply, or while every session is in use.
  std::chrono::milliseconds retry_for{5'000};
  // More agents that serve the same resources, beside `endpoint`: each branch is opened at the one
  // with the fewest branches of this process. One that cannot serve the resource is skipped.
  std::vector<std::string> others;
};

// For Client::Agents.
struct LearnedAgentOptions {
  // Unset: the files of ClientOptions::tls. Each agent's certificate must then name its host.
  std::optional<TlsOptions> tls = {};
  std::chrono::milliseconds retry_for{5'000};  // As in AgentOptions.
};

// A branch that Begin registers: saves the round trip that Open or Enlist costs between agent and
// coordinator. It belongs to the transaction from then on: Commit can only succeed if the branch
// was used.
struct PlannedBranch {
  std::string resource;
  // Set: the application holds the branch on this session, which is inside the branch once Begin
  // has returned. No agent is called. Unset: the agent holds it, once Transaction::Open names the
  // resource.
  std::optional<AppSession> session;
  // With `session`. Unset: kApp.
  std::optional<Finisher> finisher;
  // With BeginOptions::local_first, unless `session` is a PqxxSession or a MysqlSession.
  std::optional<Dialect> dialect = {};
};

// How a transaction commits.
enum class Protocol : uint8_t {
  // The coordinators decide; prepared branches keep their locks until one of them leads.
  kTwoPhase,
  // A majority of the agents decides, also when every coordinator is gone.
  // It costs one more round to the agents, and does not support app-held branches.
  // The coordinators need three_phase = true for it,
  // and the agents voter_listen.
  kThreePhase,
  // Deprecated: the same as kTwoPhase, except with coordinators of an older version.
  kParallel,
};

// Isolation across databases (docs/guides/isolation.md).
enum class TransactionIsolation : uint8_t {
  kNone,          // Each branch has the level of its own database.
  kSerializable,  // A conflict is a retryable abort.
  kSnapshot,      // As Client::Snapshot, on the resources of `branches`.
};

struct BeginOptions {
  // The time within which Commit must arrive; afterwards the transaction is rolled back. 0: the
  // coordinator's default (60 s). Its maximum is 1 h.
  std::chrono::milliseconds timeout{0};
  // Optional, at most 128 bytes: the service's own name for this business operation, such as
  // "transfer-4711". A Begin with a key whose transaction committed within the last hour returns
  // that transaction (already_committed), so that a business-level retry does not do the work
  // twice.
  std::string client_key;
  // Optional, at most 128 bytes, shown by assentctl.
  std::string label;
  // At most 64.
  std::vector<PlannedBranch> branches;
  Protocol protocol = Protocol::kTwoPhase;
  // Optional: the span that the transaction belongs to, as W3C Trace Context writes it in the
  // header `traceparent`. An invalid one is ignored. Transaction::traceparent returns the value to
  // pass on.
  std::string traceparent;
  // Every failed call dooms the transaction, also one that was refused without any effect.
  // TryExecute and a Lock that does not wait are exempt. Always on in Run, RunJoin and StartJoin.
  bool strict = false;
  // Commits without PREPARE if `branches` is a single PostgreSQL session, and the transaction has
  // no other branch, key, lock or join. Some crashes then leave the outcome kUnknown permanently,
  // as in a local transaction.
  bool one_phase = false;
  // Applies to every branch and join.
  TransactionIsolation isolation = TransactionIsolation::kNone;
  // The transaction is its database's own, like a Scope, until it gets a second session or needs a
  // gtrid. No effect with a key, `isolation`, kThreePhase, or `branches` other than one session.
  bool local_first = false;
};

struct JoinOptions {
  // Optional idempotency key, at most 256 bytes. Of a transaction's joins with one key, only the
  // first does its work; the others get its result.
  std::string key;
  // At most 128 bytes. Names the join in the cause of an abort. Empty: the program's name.
  std::string label;
  // Optional, at most 128 bytes: a digest of the request. A key that is reused with another
  // fingerprint is refused.
  std::string fingerprint;
  // How long each call that starts or finishes the join is retried, and how long to wait for a key
  // that is in use. The two add up if the leader fails during that wait.
  std::chrono::milliseconds retry_for{10'000};
  // The request's kCallMetadataKey, if it has one. The reply then needs JoinResult::receipt.
  std::string call_id = {};
  // Optional, at most 64: the resources that the service may use. With them, a call at the wrong
  // replica is refused before its body runs, and so is the reuse of a key by another service.
  std::vector<std::string> resources = {};
};

struct AskOptions {
  // Resource names, in which `*` matches any text and `?` one character. Empty: all.
  std::vector<std::string> resources;
  // As `assentctl ask --reduce`: "union" (the default), "count", "sum", "min", "max" or "top:N".
  std::string reduce;
  // The time limit for each database, at most 10 minutes.
  std::chrono::milliseconds limit{10'000};
  // Sees each transaction in all databases or in none. Delays commits by at most 2 seconds.
  bool consistent = false;
};

enum class Isolation : uint8_t { kDefault, kReadCommitted, kRepeatableRead, kSerializable };

struct BatchStatement {
  std::string resource;
  Statement statement;  // Without keep_on_error.
};

struct BatchOptions {
  // These four are as in BeginOptions. Without a key, a lost reply leaves the outcome unknown.
  std::string client_key;
  std::string label;
  std::chrono::milliseconds timeout{0};
  Protocol protocol = Protocol::kTwoPhase;
  Isolation isolation = Isolation::kDefault;
  // How long transient failures are retried.
  std::chrono::milliseconds retry_for{30'000};
  std::string traceparent = {};  // As in BeginOptions.
};

struct OpenOptions {
  Isolation isolation = Isolation::kDefault;
  // Enforced by the database. A read-only branch costs no prepare and no commit.
  bool read_only = false;
  // How long a statement waits for a lock; 0: the agent's default (5 s). MySQL and MariaDB round up
  // to whole seconds.
  std::chrono::milliseconds lock_timeout{0};
  // Run at once, in the same round trip; Branch::open_results has their results.
  std::vector<Statement> statements;
  // `statements` are all the work of this branch: it is prepared at once, as by
  // Branch::ExecuteLast, which saves the prepare round at Commit.
  bool prepare = false;
};

// Lends a session to the client. A join then keeps it after Finish, and commits or rolls back on
// it in the background. The functions run on any thread. The destruction of the last Client and
// Transaction waits for that, so whatever they use must outlive those.
struct Loan {
  // Required. Called exactly once, also if Enlist fails: when the client has finished with the
  // session, and no AppBranch refers to it. Unless `reusable`, close the connection.
  std::function<void(bool reusable)> give_back;
  // Optional: whether a request waits for a connection of the pool. The session is then given back
  // early.
  std::function<bool()> is_wanted = {};
};

struct EnlistOptions {
  // Unset: kApp; in a joined transaction kAgent, unless the session is lent.
  std::optional<Finisher> finisher;
  // PostgreSQL: the role that the session prepares as, if it is not the agent's own. The agent
  // checks that it may finish for that role.
  std::string role;
  // The gid of a branch of this transaction whose PREPARE failed or has an unknown result: the work
  // is redone as a new attempt, and the state of the old one no longer matters.
  std::string again;
  std::optional<Dialect> dialect = {};  // As in PlannedBranch.
  std::optional<Loan> loan = {};        // Only in a join, and not with `finisher`.
};

// When Commit returns.
enum class Acknowledgement : uint8_t {
  kApplied,  // Once every branch is committed, or apply_wait (5 s) has passed since the decision.
  kDecided,  // Once the decision is durable; the databases follow on their own.
};

struct CommitOptions {
  Acknowledgement ack = Acknowledgement::kApplied;
  // How long Commit is retried, with the same gtrid, across lost replies, restarts and changes of
  // leader. Afterwards the result is kUnknown.
  std::chrono::milliseconds retry_for{30'000};
};

}  // namespace assent::client
