#include "adapters/common/anchor.h"

#include <sstream>
#include <string_view>
#include <utility>

#include "adapters/common/own_vote_sql.h"
#include "adapters/common/promotion.h"
#include "base/concat.h"
#include "base/mutant.h"

namespace assent::adapters {
namespace {

std::string InsertSql(const Gid& gid, const std::string& database, const std::string& text_sql) {
  return Concat({"INSERT INTO ", NamesTable(database), " (name, gid) VALUES (LEFT(SHA2('",
                 ToString(gid), "', 256), 32), ", text_sql, ")"});
}

// The errors are a missing privilege, a missing or locked table, a second attempt, a read-only
// server or transaction, an isolation level that binlog_format does not allow, and the limit of
// prepared statements.
constexpr std::string_view kIgnoreErrors =
    "DECLARE EXIT HANDLER FOR 1044, 1142, 1143, 1146, 1205, 1062, 1290, 1792, 1665, 1461"
    " DO 0; ";

// With the inner BEGIN, a block also parses in sql_mode ORACLE.
std::string OptionalSql(const std::string& sql) {
  return Concat({kIgnoreErrors, "BEGIN IF @@in_transaction THEN ", sql, "; END IF; END; END"});
}

// `sql` becomes a literal, so that replicas do not receive the timeout, and the mariadb program
// does not split it.
std::string WithoutWaiting(const std::string& sql) {
  if (sql.find('\\') != std::string::npos) return "DO 0";  // Its meaning would depend on sql_mode.
  std::string quoted;
  for (const char c : sql) quoted.append(c == '\'' ? 2 : 1, c);
  return Concat({"SET STATEMENT lock_wait_timeout = 0 FOR EXECUTE IMMEDIATE '", quoted, "'"});
}

}  // namespace

std::string AnchorSql(const Gid& gid, const std::string& database) {
  if (MutantOn(Mutant::kReaderUnanchored)) return "DO 0";
  return InsertSql(gid, database, Concat({"'", ToString(gid), "'"}));
}

std::string OptionalBlock(const std::string& anchor_sql) {
  return Concat({"BEGIN ", OptionalSql(WithoutWaiting(anchor_sql))});
}

std::string OptionalStatement(const std::string& anchor_sql) {
  return Concat(
      {"SET STATEMENT lock_wait_timeout = 0 FOR ", kCompoundStart, OptionalSql(anchor_sql)});
}

// It has the place of the seal, where released clients accept it.
void AnchorOnMariadb(const std::string& sql, BranchStatements* to) {
  const std::string optional = WithoutWaiting(Concat({kCompoundStart, OptionalSql(sql)}));
  if (HasCompoundPrepare(*to)) {
    to->prepare.front().insert(kCompoundStart.size(), optional + "; ");
  } else {
    to->prepare.insert(to->prepare.begin(), optional);
  }
}

std::optional<SessionAnchor> ParseSessionAnchor(const std::string& text) {
  std::istringstream fields(text);
  std::string gid_text;
  SessionAnchor anchor;
  if (!(fields >> gid_text >> anchor.run >> anchor.session)) return std::nullopt;
  fields >> anchor.local_name;
  Result<Gid> gid = ParseGid(gid_text);
  if (!gid.ok() || !(anchor.local_name.empty() || IsLocalName(anchor.local_name))) {
    return std::nullopt;
  }
  anchor.gid = *std::move(gid);
  return anchor;
}

// In a promoted branch it replaces the check of the table, and must therefore fail like it. Any
// other branch inserts it last: an earlier lock on the table would deadlock with a dump that locks
// tables.
void AnchorSessionOnMariadb(const SessionAnchor& anchor, const std::string& database,
                            BranchStatements* to) {
  const std::string sql = InsertSql(anchor.gid, database,
                                    Concat({"CONCAT('", ToString(anchor.gid), " ", anchor.run,
                                            " ', CONNECTION_ID(), ' ", anchor.local_name, "')"}));
  if (!anchor.local_name.empty()) {
    to->steps.promote = {sql};
    return;
  }
  to->prepare.front().insert(kCompoundStart.size(), OptionalBlock(sql) + "; ");
}

}  // namespace assent::adapters
