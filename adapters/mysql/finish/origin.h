// Where an unlisted branch was prepared, which determines whether its absence is evidence.
#pragma once

#include <optional>
#include <string>
#include <variant>

#include "adapters/mysql/connection/connection.h"
#include "adapters/mysql/replication/gtid.h"
#include "adapters/mysql/replication/identity.h"
#include "base/ids.h"

namespace assent::adapters::mysql {

struct Origin {
  enum class Kind {
    kHere,       // On this server, or on a predecessor from which this server received it.
    kElsewhere,  // On another server, as far as is known: absence proves nothing.
    kLost,       // This server has taken over, and never received it.
    kUnsure,     // This server has taken over, and whether it received it is unknown.
    kCommitted,  // On another server, and this one has its committed row.
  };
  Kind kind = Kind::kHere;
  std::string detail{};  // Unless kHere: "it was prepared on ...".
};

// `evidence` must name a server, and the connected server must be verified as the primary. Its log
// state is read into `log`, unless an earlier call has done so.
std::variant<Origin, SqlError> FindOrigin(Connection& connection, IdentityReader& identity,
                                          const Gid& gid, const VoteEvidence& evidence,
                                          std::optional<ServerLog>& log);

}  // namespace assent::adapters::mysql
