#include "adapters/common/kinds.h"

#include <algorithm>
#include <array>

#include "adapters/common/anchor.h"
#include "adapters/common/branch_statements.h"
#include "adapters/common/commit_order.h"
#include "adapters/common/finishable.h"
#include "adapters/common/own_vote_evidence.h"
#include "adapters/common/own_vote_sql.h"
#include "adapters/common/promotion.h"
#include "adapters/common/seal.h"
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
          // The server refuses XA ROLLBACK of an active branch, so XA END comes first.
          .abandon = {"XA END " + id, "XA ROLLBACK " + id},
          .commit = "XA COMMIT " + id,
          .rollback = "XA ROLLBACK " + id,
          // MySQL has no conditional SIGNAL outside routines. SET works in every XA state.
          .check_primary = Concat({"SET SESSION completion_type = IF(CONCAT(@@global.read_only)"
                                   " IN ('0', 'OFF'), @@session.completion_type, ",
                                   kNotPrimaryText, ")"})};
}

// `inspect` lists every prepared branch, since XA RECOVER takes no condition.
ManualSql XaManualSql(const char* inspect, const Gid& gid) {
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
     .position_need = PositionNeed::kWithStandby,
     .later_evidence = LaterPostgresEvidence,
     .read_position = ReadPostgresPosition,
     .commit_in_one_phase = PostgresCommitsInOnePhase,
     .add_proof = AddProofOnPostgres,
     .manual_sql =
         [](const Gid& gid) {
           const BranchStatements steps = PostgresStatements(gid);
           return ManualSql{.inspect = "SELECT * FROM pg_prepared_xacts WHERE gid = " +
                                       PostgresLiteral(gid) + ";",
                            .commit = steps.commit + ";",
                            .rollback = steps.rollback + ";"};
         },
     .tag = PostgresTag,
     .promote = PromoteOnPostgres,
     .seal_sql = PostgresSealSql,
     .add_seal = SealOnPostgres},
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
     .read_position = ReadMariadbPosition,
     // Shows gids in the syntax that XA COMMIT and XA ROLLBACK accept.
     .manual_sql = [](const Gid& gid) { return XaManualSql("XA RECOVER FORMAT='SQL';", gid); },
     .needs_local_name = true,
     .promote = PromoteOnXa,
     .add_anchor = AnchorOnMariadb,
     .add_session_anchor = AnchorSessionOnMariadb,
     .seal_sql = XaSealSql,
     .add_seal = SealOnMariadb},
    {.name = "mysql",
     .product = "MySQL",
     .session_id_sql = "SELECT CONNECTION_ID() + 0",
     .statements = XaStatements,
     .add_steps = AddXaSteps,
     .order_commit = OrderOnInnodb,
     .vote_itself = MysqlVotesItself,
     .position_need = PositionNeed::kAlways,
     .later_evidence = LaterMysqlEvidence,
     .read_position = ReadMysqlPosition,
     .manual_sql = [](const Gid& gid) { return XaManualSql("XA RECOVER CONVERT XID;", gid); },
     .needs_local_name = true,
     .promote = PromoteOnXa,
     .seal_sql = XaSealSql,
     .add_seal = SealOnMysql,
     .seal_needs_grant = true},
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
