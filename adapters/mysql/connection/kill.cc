#include "adapters/mysql/connection/kill.h"

#include <string>
#include <utility>

namespace assent::adapters::mysql {
namespace {

struct KillSyntax {
  const char* statement;
  const char* call;
};

KillSyntax KillSyntaxOf(KillTarget target) {
  if (target == KillTarget::kQuery) return {"KILL QUERY ", "CALL mysql.rds_kill_query("};
  if (target == KillTarget::kQueryId) return {"KILL QUERY ID ", "CALL mysql.rds_kill_query_id("};
  return {"KILL CONNECTION ", "CALL mysql.rds_kill("};
}

}  // namespace

std::optional<SqlError> KillOrCallRds(Connection& connection, KillTarget target, uint64_t id) {
  const KillSyntax syntax = KillSyntaxOf(target);
  auto denied = connection.Run(syntax.statement + std::to_string(id));
  constexpr int kErKillQueryDenied = 1979;  // MariaDB, for a query id.
  if (denied && denied->number == kErKillQueryDenied) denied->number = kErKillDenied;
  if (!denied || denied->number != kErKillDenied) return denied;
  auto error = connection.Run(syntax.call + std::to_string(id) + ")");
  if (!error || connection.lost() || error->number == kErNoSuchThread ||
      error->number == kErNoSuchQuery) {
    return error;
  }
  return denied;
}

// The server checks the privilege and finds the procedure before it counts the arguments.
std::variant<bool, SqlError> MayCallRdsKill(Connection& connection) {
  constexpr int kErWrongArgumentCount = 1318;
  auto error = connection.Run("CALL mysql.rds_kill()");
  if (error && connection.lost()) return *std::move(error);
  return error && error->number == kErWrongArgumentCount;
}

}  // namespace assent::adapters::mysql
