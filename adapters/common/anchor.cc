#include "adapters/common/anchor.h"

#include "adapters/common/own_vote_sql.h"
#include "adapters/common/promotion.h"
#include "base/concat.h"

namespace assent::adapters {

std::string AnchorSql(const Gid& gid, const std::string& database) {
  return Concat({"INSERT INTO ", NamesTable(database), " (name, gid) VALUES (LEFT(SHA2('",
                 ToString(gid), "', 256), 32), 'anchor')"});
}

void AnchorOnMariadb(const std::string& sql, BranchStatements* to) {
  // The errors are a missing privilege or table, a second attempt, and a read-only server or
  // transaction. With the inner BEGIN, the block also parses in sql_mode ORACLE.
  const std::string block =
      Concat({kCompoundStart,
              "DECLARE EXIT HANDLER FOR 1044, 1142, 1143, 1146, 1062, 1290, 1792 DO 0; "
              "BEGIN IF @@in_transaction THEN ",
              sql, "; END IF; END; END"});
  if (HasCompoundPrepare(*to)) {
    to->prepare.front().insert(kCompoundStart.size(), block + "; ");  // Where the seal is.
    return;
  }
  // As a literal, because the mariadb program splits its input at other semicolons.
  if (block.find('\\') != std::string::npos) return;  // Its meaning would depend on sql_mode.
  std::string quoted;
  for (const char c : block) quoted.append(c == '\'' ? 2 : 1, c);
  to->prepare.insert(to->prepare.begin(), Concat({"EXECUTE IMMEDIATE '", quoted, "'"}));
}

}  // namespace assent::adapters
