#include "adapters/common/own_vote_sql.h"

#include <string>
#include <string_view>
#include <utility>

#include "adapters/common/own_vote_evidence.h"
#include "adapters/common/tables.h"
#include "adapters/common/xid.h"
#include "base/concat.h"

namespace assent::adapters {
namespace {

constexpr std::string_view kPostgresMark = "current_setting('assent.mark', true)";

constexpr std::string_view kXidSql = "pg_current_xact_id())";  // As PostgresToken writes it.

constexpr std::string_view kIsWritableSql = "CONCAT(@@global.read_only) IN ('0', 'OFF')";

constexpr std::string_view kNoStandby = "current_setting('synchronous_standby_names') = ''";
// PREPARE then waits for the standby, and sends a warning if that wait is interrupted. In a
// deferrable transaction, the position's query could wait for the prepared branch.
constexpr std::string_view kWaitsForStandby =
    "current_setting('synchronous_commit') IN ('on', 'remote_apply')"
    " AND current_setting('client_min_messages') <> 'error'"
    " AND current_setting('default_transaction_deferrable') = 'off'";

// The mark in these errors tells the application that its session is at fault, and not the work.
std::string OtherSessionToken(const SessionMark& mark) {
  return Concat({"session ", mark.text, " was reset"});
}

std::string OtherSession(const SessionMark& mark) {
  return OtherSessionToken(mark) + ", reconnected or rolled back";
}

// The token is omitted where the agent must verify each branch: if another role than the session's
// will own it, or if the server's default is read-only (set_config with NULL returns that default,
// even if the session has overridden it).
std::string PostgresToken(const SessionMark& mark) {
  const std::string may_vote =
      Concat({mark.use == PositionUse::kNone ? kNoStandby : kWaitsForStandby,
              " AND current_user = session_user"
              " AND set_config('default_transaction_read_only', NULL, true) = 'off'"});
  if (mark.accepts_empty_token) {
    return Concat({"concat(", kPostgresMark, ", ' ', CASE WHEN ", may_vote,
                   " THEN (pg_current_xact_id()) END)"});
  }
  return Concat(
      {"CASE WHEN ", may_vote, " THEN concat(", kPostgresMark, ", ' ', pg_current_xact_id()) END"});
}

std::string IsMarkedXaSession(const SessionMark& mark) {
  return Concat({"@assent_mark <=> '", mark.text, "' AND CONNECTION_ID() = ", mark.connection_id});
}

void AddXaMark(const SessionMark& mark, std::string_view executed, BranchStatements* to) {
  to->steps.other_session_token = OtherSessionToken(mark);
  to->mark = Concat({"SET @assent_mark = '", mark.text, "'"});
  if (mark.use != PositionUse::kRead) return;
  // The server may have been demoted since the check before XA PREPARE, which still succeeds then.
  to->steps.position = Concat({"SELECT IF(", IsMarkedXaSession(mark), ", CONCAT('", mark.text,
                               " ', IF(", kIsWritableSql, ", CONCAT('", kGtidTokenPrefix, "', ",
                               executed, "), 'read-only')), '')"});
}

}  // namespace

// PREPARE TRANSACTION alone proves little. It reports success in a failed transaction, and after
// another statement in the same text it prepares a new transaction, without the work. The
// transaction therefore gets the gid as a local setting, and the SELECT fails without it.
void PostgresVotesItself(const Gid& gid, const SessionMark& mark, BranchStatements* to) {
  const std::string id = PostgresLiteral(gid);
  to->steps.other_session_token = OtherSessionToken(mark);
  to->mark = Concat({"SELECT set_config('assent.mark', '", mark.text, "', false)"});
  to->begin.front() += Concat({"; SET LOCAL assent.gid = ", id});
  to->prepare.insert(to->prepare.begin(),
                     Concat({"SELECT ", PostgresToken(mark),
                             ", (CASE WHEN current_setting('assent.gid', true) = ", id,
                             " THEN '0' ELSE '", OtherSession(mark), "' END)::int"}));
  to->prepare_tells = true;
  if (mark.use == PositionUse::kRead) {
    to->steps.position =
        Concat({"SELECT concat(", kPostgresMark, ", ' ', pg_current_wal_insert_lsn())"});
  }
}

// With a position, the token becomes "<xid>+<lsn>". A successor that has received the position has
// seen the xid in every change of the branch, and never assigns it again. The xid's status there is
// therefore that of the branch.
void AddProofOnPostgres(history::Proof proof, const SessionMark& mark, BranchStatements* to) {
  std::string& check = to->prepare.front();
  if (proof == history::Proof::kRow) {
    check += Concat({", ", kPostgresNoteCommit});
  } else if (proof == history::Proof::kPosition && mark.use == PositionUse::kNone) {
    check.insert(check.find(kXidSql) + kXidSql.size(), " || '+' || pg_current_wal_insert_lsn()");
  }
}

// The token becomes "<xid>@<run>". A session reads the run once, which is slow before
// PostgreSQL 15. COMMIT alone would also succeed in a failed transaction or outside of one, and
// might not wait for the disk. The xid's status does not show whether a standby has the commit.
void PostgresCommitsInOnePhase(const Gid& gid, BranchStatements* to) {
  std::string& check = to->one_phase_check = to->prepare.front();
  if (const size_t at = check.find(kWaitsForStandby); at != std::string::npos) {
    check.replace(at, kWaitsForStandby.size(), kNoStandby);
  }
  check.insert(check.find(kXidSql) + kXidSql.size(),
               Concat({" || '@' || coalesce(nullif(current_setting('assent.run', "
                       "true), ''), set_config('assent.run', ",
                       kPostgresRunSql, ", false))"}));
  to->one_phase_commit =
      Concat({"SELECT (CASE current_setting('assent.gid', true) WHEN ", PostgresLiteral(gid),
              " THEN '0' ELSE 'assent: the transaction has ended' END)::int; SET LOCAL "
              "synchronous_commit = on; COMMIT"});
}

// Prepares only on the marked session, because the branch is tied to it and an agent may have to
// close it, and only on a writable server.
void MariadbVotesItself(const Gid& /*gid*/, const SessionMark& mark, BranchStatements* to) {
  AddXaMark(mark, kMariadbExecutedSql, to);
  std::string checked =
      Concat({"BEGIN NOT ATOMIC IF NOT (", IsMarkedXaSession(mark), " AND ", kIsWritableSql,
              ") THEN ", "SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = '", OtherSession(mark),
              ", or its server is read-only now'; END IF; "});
  for (const std::string& statement : to->prepare) checked.append(statement).append("; ");
  checked += "END";
  to->prepare.resize(1);
  to->prepare.front() = std::move(checked);
}

bool HasCompoundPrepare(const BranchStatements& statements) {
  return !statements.mark.empty() && statements.prepare.size() == 1;
}

// MySQL has no compound statements outside routines, so the position's query checks the mark.
void MysqlVotesItself(const Gid& /*gid*/, const SessionMark& mark, BranchStatements* to) {
  if (mark.use == PositionUse::kNone) return;
  AddXaMark(mark, kMysqlExecutedSql, to);
  to->prepare.insert(to->prepare.end() - 1, to->check_primary);
}

}  // namespace assent::adapters
