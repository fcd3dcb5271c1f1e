#include "adapters/common/anchor.h"

#include "adapters/common/own_vote_sql.h"
#include "adapters/common/promotion.h"
#include "base/concat.h"
#include "base/mutant.h"

namespace assent::adapters {

std::string AnchorSql(const Gid& gid, const std::string& database) {
  if (MutantOn(Mutant::kReaderUnanchored)) return "DO 0";
  return Concat({"INSERT INTO ", NamesTable(database), " (name, gid) VALUES (LEFT(SHA2('",
                 ToString(gid), "', 256), 32), 'anchor')"});
}

namespace {

// The block is a literal, so that the mariadb program does not split it, and replicas do not
// receive the timeout. With the inner BEGIN, it also parses in sql_mode ORACLE.
std::string OptionalAnchorSql(const std::string& sql) {
  if (sql.find('\\') != std::string::npos) return "DO 0";  // Its meaning would depend on sql_mode.
  std::string quoted;
  for (const char c : sql) quoted.append(c == '\'' ? 2 : 1, c);
  // The errors are a missing privilege, a missing or locked table, a second attempt, a read-only
  // server or transaction, and an isolation level that binlog_format does not allow.
  return Concat(
      {"SET STATEMENT lock_wait_timeout = 0 FOR EXECUTE IMMEDIATE '", kCompoundStart,
       "DECLARE EXIT HANDLER FOR 1044, 1142, 1143, 1146, 1205, 1062, 1290, 1792, 1665 DO 0; ",
       "BEGIN IF @@in_transaction THEN ", quoted, "; END IF; END; END'"});
}

}  // namespace

// It has the place of the seal, where released clients accept it.
void AnchorOnMariadb(const std::string& sql, BranchStatements* to) {
  if (HasCompoundPrepare(*to)) {
    to->prepare.front().insert(kCompoundStart.size(), OptionalAnchorSql(sql) + "; ");
  } else {
    to->prepare.insert(to->prepare.begin(), OptionalAnchorSql(sql));
  }
}

}  // namespace assent::adapters
