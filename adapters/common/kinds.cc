#include "adapters/common/kinds.h"

#include <algorithm>
#include <array>
#include <utility>

#include "adapters/common/branch_statements.h"
#include "adapters/common/commit_order.h"
#include "adapters/common/finishable.h"
#include "adapters/common/promotion.h"
#include "adapters/common/xid.h"
#include "base/concat.h"

namespace assent::adapters {
namespace {

// The checks report by failing, because an application's driver need not return rows. The server
// assembles the message, because some drivers quote the query in every error.
constexpr std::string_view kNotPrimaryText = "concat('assent: the server', ' is not the primary')";

std::string PostgresNotPrimaryIf(std::string_view condition) {
  return Concat(
      {"SELECT (CASE WHEN ", condition, " THEN ", kNotPrimaryText, " ELSE '0' END)::int"});
}

BranchStatements PostgresStatements(const Gid& gid) {
  const std::string id = PostgresLiteral(gid);
  return {.begin = {"BEGIN"},
          .prepare = {"PREPARE TRANSACTION " + id},
          .abandon = {"ROLLBACK"},
          .commit = "COMMIT PREPARED " + id,
          .rollback = "ROLLBACK PREPARED " + id,
          .check_primary = PostgresNotPrimaryIf("pg_is_in_recovery()"),
          .check_writable = PostgresNotPrimaryIf(
              "pg_is_in_recovery() OR (SELECT setting = 'on'"
              " AND source IN ('configuration file', 'command line', 'database')"
              " FROM pg_settings WHERE name = 'default_transaction_read_only')")};
}

std::vector<std::string> PostgresTag(std::chrono::nanoseconds remaining) {
  return {Concat({"LOCK ", kPostgresTagTable, " IN ACCESS SHARE MODE"}),
          PostgresIdleLimit(remaining)};
}

BranchStatements XaStatements(const Gid& gid) {
  const std::string id = XaLiteral(gid);
  return {.begin = {"XA START " + id},
          .prepare = {"XA END " + id, "XA PREPARE " + id},
          // XA ROLLBACK of an active branch is refused: END comes first.
          .abandon = {"XA END " + id, "XA ROLLBACK " + id},
          .commit = "XA COMMIT " + id,
          .rollback = "XA ROLLBACK " + id,
          // MySQL has no conditional SIGNAL outside routines. SET works in every XA state.
          .check_primary = Concat({"SET SESSION completion_type = IF(CONCAT(@@global.read_only)"
                                   " IN ('0', 'OFF'), @@session.completion_type, ",
                                   kNotPrimaryText, ")"})};
}

// The mark in these errors tells the application that its session is at fault, and not the work.
std::string OtherSessionToken(const SessionMark& mark) {
  return Concat({"session ", mark.text, " was reset"});
}

std::string OtherSession(const SessionMark& mark) {
  return OtherSessionToken(mark) + ", reconnected or rolled back";
}

// PREPARE TRANSACTION alone proves little: in a failed transaction it answers as if all were well,
// and behind another statement in one text it prepares a transaction of its own, without the work.
// So the transaction gets the gid as a setting, which ends with it, and the SELECT fails without.
// It tells nothing where the agent has to look each time: if a standby must have the branch too, if
// another role than the session's own will own it, or if the server's default is read-only
// (set_config with NULL returns that default, even if the session has overridden it).
void PostgresVotesItself(const Gid& gid, const SessionMark& mark, BranchStatements* to) {
  const std::string id = PostgresLiteral(gid);
  to->steps.other_session_token = OtherSessionToken(mark);
  to->mark = Concat({"SELECT set_config('assent.mark', '", mark.text, "', false)"});
  to->begin.front() += Concat({"; SET LOCAL assent.gid = ", id});
  constexpr std::string_view kTell =
      "SELECT CASE WHEN current_setting('synchronous_standby_names') = ''"
      " AND current_user = session_user"
      " AND set_config('default_transaction_read_only', NULL, true) = 'off'"
      " THEN concat(current_setting('assent.mark', true), ' ', pg_current_xact_id()) END,";
  to->prepare.insert(to->prepare.begin(),
                     Concat({kTell, " (CASE WHEN current_setting('assent.gid', true) = ", id,
                             " THEN '0' ELSE '", OtherSession(mark), "' END)::int"}));
  to->prepare_tells = true;
}

// The token becomes "<xid>@<run>". A session reads the run once, which is slow before
// PostgreSQL 15. COMMIT alone would also succeed in a failed transaction or outside of one, and
// might not wait for the disk.
void PostgresCommitsInOnePhase(const Gid& gid, BranchStatements* to) {
  constexpr std::string_view kToken = "pg_current_xact_id())";
  to->one_phase_check = to->prepare.front();
  to->one_phase_check.insert(to->one_phase_check.find(kToken) + kToken.size(),
                             Concat({" || '@' || coalesce(nullif(current_setting('assent.run', "
                                     "true), ''), set_config('assent.run', ",
                                     kPostgresRunSql, ", false))"}));
  to->one_phase_commit =
      Concat({"SELECT (CASE current_setting('assent.gid', true) WHEN ", PostgresLiteral(gid),
              " THEN '0' ELSE 'assent: the transaction has ended' END)::int; SET LOCAL "
              "synchronous_commit = on; COMMIT"});
}

// "xid=<number> ...": each transaction has its own. A zero before the timeline says that a standby
// has the vote, for which a session that votes for itself does not wait.
std::string LaterPostgresEvidence(const std::string& evidence) {
  constexpr std::string_view kXid = "xid=";
  constexpr std::string_view kReplicated = " tli=0";
  const size_t end = evidence.find(' ');
  if (!evidence.starts_with(kXid) || end == std::string::npos) return "";
  std::string later = std::string(kXid) + "{}" + evidence.substr(end);
  const size_t mark = later.find(kReplicated);
  if (mark != std::string::npos) later.erase(mark + kReplicated.size() - 1, 1);
  return later;
}

// Of the GTID only the server: the number is that of an earlier branch.
std::string LaterMariadbEvidence(const std::string& evidence) {
  constexpr std::string_view kGtid = " gtid=";
  const size_t gtid = evidence.find(kGtid);
  if (gtid == std::string::npos) return evidence;
  const size_t end = std::min(evidence.find(' ', gtid + kGtid.size()), evidence.size());
  const size_t number = evidence.rfind('-', end) + 1;
  return evidence.substr(0, number) + evidence.substr(end);
}

// Prepares only on the session that was marked, since the branch is tied to it and whoever ends it
// later has to know it; and not on a server that is the primary no longer.
void MariadbVotesItself(const Gid& /*gid*/, const SessionMark& mark, BranchStatements* to) {
  to->steps.other_session_token = OtherSessionToken(mark);
  to->mark = Concat({"SET @assent_mark = '", mark.text, "'"});
  std::string checked = Concat({"BEGIN NOT ATOMIC IF NOT (@assent_mark <=> '", mark.text,
                                "' AND CONNECTION_ID() = ", mark.connection_id,
                                " AND CONCAT(@@global.read_only) IN ('0', 'OFF')) THEN ",
                                "SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = '", OtherSession(mark),
                                ", or its server is read-only now'; END IF; "});
  for (const std::string& statement : to->prepare) checked.append(statement).append("; ");
  checked += "END";
  to->prepare.resize(1);
  to->prepare.front() = std::move(checked);
}

// `inspect` lists every prepared branch, since XA RECOVER takes no condition.
HandSql XaHandSql(const char* inspect, const Gid& gid) {
  const BranchStatements steps = XaStatements(gid);
  return {.inspect = inspect, .commit = steps.commit + ";", .rollback = steps.rollback + ";"};
}

constexpr std::array<Kind, 3> kKinds{{
    {.name = "postgresql",
     .product = "PostgreSQL",
     .remembers_ended = true,
     .session_id_sql = "SELECT pg_backend_pid()",
     .statements = PostgresStatements,
     .add_steps = AddPostgresSteps,
     .order_commit = OrderOnPostgres,
     .require_finishable = RequireFinishableOnPostgres,
     .vote_itself = PostgresVotesItself,
     .vote_needs_answer = true,
     .later_evidence = LaterPostgresEvidence,
     .commit_in_one_phase = PostgresCommitsInOnePhase,
     .hand_sql =
         [](const Gid& gid) {
           const BranchStatements steps = PostgresStatements(gid);
           return HandSql{.inspect = "SELECT * FROM pg_prepared_xacts WHERE gid = " +
                                     PostgresLiteral(gid) + ";",
                          .commit = steps.commit + ";",
                          .rollback = steps.rollback + ";"};
         },
     .tag = PostgresTag,
     .promote = PromoteOnPostgres},
    {.name = "mariadb",
     .product = "MariaDB",
     .always_ties_prepared = true,
     // A bare CONNECTION_ID() is answered by ProxySQL itself.
     .session_id_sql = "SELECT CONNECTION_ID() + 0",
     .statements = XaStatements,
     .add_steps = AddXaSteps,
     .order_commit = OrderOnInnodb,
     .vote_itself = MariadbVotesItself,
     .later_evidence = LaterMariadbEvidence,
     // Shows gids as COMMIT and ROLLBACK want them.
     .hand_sql = [](const Gid& gid) { return XaHandSql("XA RECOVER FORMAT='SQL';", gid); },
     .needs_local_name = true,
     .promote = PromoteOnXa},
    {.name = "mysql",
     .product = "MySQL",
     .session_id_sql = "SELECT CONNECTION_ID() + 0",
     .statements = XaStatements,
     .add_steps = AddXaSteps,
     .order_commit = OrderOnInnodb,
     .hand_sql = [](const Gid& gid) { return XaHandSql("XA RECOVER CONVERT XID;", gid); },
     .needs_local_name = true,
     .promote = PromoteOnXa},
}};

template <typename Matches>
const Kind* First(Matches matches) {
  const auto* kind = std::find_if(kKinds.begin(), kKinds.end(), matches);
  return kind == kKinds.end() ? nullptr : kind;
}

}  // namespace

// Whole seconds keep the text constant, for drivers and statistics that store statements.
std::string PostgresIdleLimit(std::chrono::nanoseconds remaining) {
  constexpr int64_t kGraceSeconds = 8;
  constexpr int64_t kSecondsMax = 2'000'000;  // The setting holds milliseconds in 31 bits.
  const int64_t seconds = std::chrono::ceil<std::chrono::seconds>(remaining).count();
  return Concat({"SET LOCAL idle_in_transaction_session_timeout = '",
                 std::to_string(std::clamp<int64_t>(seconds, 0, kSecondsMax) + kGraceSeconds),
                 "s'"});
}

std::span<const Kind> Kinds() { return kKinds; }

const Kind* FindKind(std::string_view name) {
  return First([name](const Kind& kind) { return kind.name == name; });
}

const Kind* KindOfServer(std::string_view server) {
  return First([server](const Kind& kind) { return server.starts_with(kind.product); });
}

std::vector<std::string> KindNames() {
  std::vector<std::string> names;
  for (const Kind& kind : kKinds) names.emplace_back(kind.name);
  return names;
}

}  // namespace assent::adapters
