// The kinds of databases, each described once: all that is true of a kind without a connection and
// without its client library. What opens one is in adapters/make_resource_manager.cc.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"

namespace assent::adapters {

// As assent.v1.BranchSteps.
struct BranchSteps {
  bool serializable = false;
  bool tied_to_session = false;
  std::vector<std::string> commit;
  std::vector<std::string> rollback;
  std::vector<std::string> promote;
  std::vector<std::string> prepare_unmarked;
  std::vector<std::string> begin_inside;
  std::string other_session_token;
  std::string marker;
  std::string marker_check;
  std::string ended_token;
  std::string commit_trap;
  std::string trap_token;
  std::string release_trap;
  std::string commit_trace;
  std::string trace_check;
  std::string prepare_check_plan;
  std::string one_phase_check_plan;
  std::string position;
};

// The SQL of each step of a branch that an application holds on a session of its own
// (docs/internals/protocols.md 5); as assent.v1.BranchStatements. Gids hold nothing that needs
// quoting.
struct BranchStatements {
  std::vector<std::string> begin;    // Before the first work.
  std::vector<std::string> prepare;  // After the last.
  std::vector<std::string> abandon;  // Instead of prepare.
  std::string commit;                // Of the prepared branch, after COMMITTED.
  std::string rollback;              // Of the prepared branch, after ABORTED.
  // Of a session that votes for itself; as the fields of assent.v1.BranchStatements.
  std::string mark{};
  bool prepare_tells = false;
  // These fail on a server that is not the primary.
  std::string check_primary{};
  std::string check_writable{};
  // Set if the branch may commit in one phase.
  std::string one_phase_check{};
  std::string one_phase_commit{};
  std::vector<std::string> tag{};  // After `begin`.
  BranchSteps steps{};
};

enum class PositionUse : uint8_t {
  kNone,   // The resource takes no positions from sessions, or the client can't read them.
  kLater,  // An agent must verify the session first.
  kRead,   // The session gets BranchSteps::position.
};

// Identifies an application's session that votes for itself. Nothing in it needs quoting.
struct SessionMark {
  std::string text;                  // Chosen at random for the connection.
  std::string connection_id;         // The database's id of the session.
  bool accepts_empty_token = false;  // assent.v1.AppHeld.positions.
  PositionUse use = PositionUse::kNone;
};

// When a session's own vote needs a position.
enum class PositionNeed : uint8_t {
  kToProveFailover,  // While commits wait for a replica, unless no agent could vote instead.
  kWithStandby,      // While commits wait for a replica: it also shows that the wait has ended.
  kAlways,           // Its query also checks the mark.
};

// The agent that has to finish a branch.
struct FinishingAgent {
  std::string user{};      // Empty: unknown.
  std::string identity{};  // As in ProbeReport.
  std::string server{};    // As in ProbeReport.
  // It has verified that the branch's session is on this run of this database.
  bool verified_session = false;
};

// Describes the local transaction that becomes a branch. Both are empty on PostgreSQL.
struct Promotion {
  std::string local_name;  // As IsLocalName requires.
  std::string database;    // Contains the table assent_names.
};

// The SQL by which a person looks at a prepared branch, or ends it.
struct HandSql {
  std::string inspect;
  std::string commit;
  std::string rollback;
};

struct Kind {
  std::string_view name;  // In configuration and in the protocols.
  // As people write it, and as ProbeReport.server begins.
  std::string_view product;
  // A prepared branch stays tied to its session, whatever is configured. (Where a setting decides,
  // ProbeReport.ties_prepared tells.)
  bool always_ties_prepared = false;
  // The server can tell what became of a prepared branch after it was ended.
  bool remembers_ended = false;
  std::string_view session_id_sql;  // How a session learns what the server calls it.

  BranchStatements (*statements)(const Gid& gid) = nullptr;
  // Derives BranchStatements::steps, after all of the functions below.
  void (*add_steps)(const Gid& gid, BranchStatements* to) = nullptr;
  // Changes them for a serializable transaction, before any of the functions below.
  void (*order_commit)(const Gid& gid, BranchStatements* to) = nullptr;
  // Makes `prepare` fail before it prepares a branch that this agent could not finish. Null: any
  // agent of the server can. Call it after vote_itself.
  void (*require_finishable)(const FinishingAgent& agent, BranchStatements* to) = nullptr;
  // Changes them, as `statements` made them, for a session that votes for itself. Null: none of
  // this kind can.
  void (*vote_itself)(const Gid& gid, const SessionMark& mark, BranchStatements* to) = nullptr;
  // Such a session can only vote if its driver hands on what a statement answers.
  bool vote_needs_answer = false;
  PositionNeed position_need = PositionNeed::kToProveFailover;
  // From the evidence of its first vote, which its agent gave: that of the next ones, where "{}"
  // stands for what `prepare` tells.
  std::string (*later_evidence)(const std::string& evidence) = nullptr;
  // Converts Ticket.position to history::Stamp::position, and adds it to the evidence if agents
  // read it there. Idempotent. Returns nothing for a malformed token.
  std::optional<std::string> (*read_position)(std::string_view token,
                                              std::string* evidence) = nullptr;

  // Adds the statements of a one-phase commit, after the two functions above. Null: the database
  // keeps no evidence of one.
  void (*commit_in_one_phase)(const Gid& gid, BranchStatements* to) = nullptr;
  HandSql (*hand_sql)(const Gid& gid) = nullptr;
  // BranchStatements::tag for a branch with this much time left. Null: agents need no tag.
  std::vector<std::string> (*tag)(std::chrono::nanoseconds remaining) = nullptr;

  // A transaction is named when it begins, so a promoted branch keeps its local name.
  bool needs_local_name = false;
  // Changes the complete statements for a promoted branch.
  void (*promote)(const Gid& gid, const Promotion& promotion, BranchStatements* to) = nullptr;

  // For a database with an outbox: the statement that precedes PREPARE, and its place in the
  // complete statements.
  std::string (*seal_sql)(const Gtrid& gtrid, const std::string& database) = nullptr;
  void (*add_seal)(const std::string& sql, BranchStatements* to) = nullptr;
  // Even a user that never publishes needs a privilege for that statement.
  bool seal_needs_grant = false;
};

// Identifies a run of a PostgreSQL server. A crash of one backend keeps the start time, but resets
// the statistics. The binary form does not depend on the session's settings.
inline constexpr std::string_view kPostgresRunSql =
    "encode(timestamptz_send(pg_postmaster_start_time()) || "
    "timestamptz_send(pg_stat_get_bgwriter_stat_reset_time()), 'hex')";

// A lock on this catalog, which applications have no reason to read, tags a PostgreSQL transaction
// as a branch. Of the statements whose effect other sessions see, only LOCK neither takes the
// snapshot nor changes a value that the application can read.
inline constexpr std::string_view kPostgresTagTable = "pg_catalog.pg_transform";

// Makes PostgreSQL end a session that stays idle in its transaction until after the deadline.
std::string PostgresIdleLimit(std::chrono::nanoseconds remaining);

// What a configuration means that names no kind.
inline constexpr std::string_view kDefaultKind = "postgresql";

std::span<const Kind> Kinds();
// Null if no kind has this name.
const Kind* FindKind(std::string_view name);
// By what a probed server calls itself ("MariaDB 10.11.19"). Null if no kind's product does.
const Kind* KindOfServer(std::string_view server);
std::vector<std::string> KindNames();

}  // namespace assent::adapters
