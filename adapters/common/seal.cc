#include "adapters/common/seal.h"

#include "adapters/common/own_vote_sql.h"
#include "base/concat.h"

namespace assent::adapters {

std::string PostgresSealSql(const Gtrid& gtrid, const std::string& /*database*/) {
  return Concat({"CALL assent_messages.seal('", ToString(gtrid), "')"});
}

std::string XaSealSql(const Gtrid& gtrid, const std::string& database) {
  std::string quoted;
  for (const char c : database) quoted.append(c == '`' ? 2 : 1, c);
  return Concat({"CALL `", quoted, "`.assent_seal('", ToString(gtrid), "')"});
}

// With the condition, applications that never publish need no EXECUTE privilege. MySQL has no
// conditional statement outside routines.
void SealOnMariadb(const std::string& sql, BranchStatements* to) {
  const std::string conditional = Concat({"IF @assent_token IS NOT NULL THEN ", sql, "; END IF; "});
  // The seal precedes the session check. If that fails, clients prepare the branch with other
  // statements, and released ones assemble those themselves.
  if (HasCompoundPrepare(*to)) {
    to->prepare.front().insert(kCompoundStart.size(), conditional);
  } else {
    to->prepare.insert(to->prepare.begin(), Concat({kCompoundStart, conditional, "END"}));
  }
}

// Clients assume that the first statement is the check, and the last one is PREPARE.
void SealOnPostgres(const std::string& sql, BranchStatements* to) {
  to->prepare.insert(to->prepare.end() - 1, sql);
}

void SealOnMysql(const std::string& sql, BranchStatements* to) {
  to->prepare.insert(to->prepare.begin(), sql);
}

}  // namespace assent::adapters
