#include "adapters/mysql/finish/origin.h"

#include <utility>

namespace assent::adapters::mysql {

std::variant<Origin, SqlError> FindOrigin(Connection& connection, IdentityReader& identity,
                                          const Succession& succession,
                                          const VoteEvidence& evidence,
                                          std::optional<ServerLog>& log) {
  using Kind = Origin::Kind;
  auto here = identity.ReadEvidence(connection);
  if (!here.ok()) return Origin{.kind = Kind::kElsewhere, .detail = here.status().ToString()};
  const std::string& uuid = connection.facts().server_uuid;
  const bool same_name = *here == evidence.server;
  // MariaDB's GTIDs are unique only among servers that replicate from each other.
  if (!evidence.gtid.empty() && (same_name || !evidence.uuid.empty())) {
    if (!log) {
      auto read = ReadLog(connection);
      if (auto* error = std::get_if<SqlError>(&read)) return std::move(*error);
      log = std::get<ServerLog>(std::move(read));
    }
    const std::string prepared = "it was prepared on " + evidence.server + " as GTID " +
                                 evidence.gtid + ", which this server has never received";
    switch (HasReceived(connection.facts().flavour, *log, evidence.gtid)) {
      case Received::kUnknown:
        break;
      case Received::kYes:
        return Origin{};
      case Received::kNo:
        // The resource's address may lead to this server by mistake.
        if (succession.IsServer(uuid)) {
          return Origin{.kind = Kind::kLost, .detail = prepared};
        }
        return Origin{.kind = Kind::kElsewhere, .detail = prepared};
      case Received::kUnsure:
        return Origin{.kind = Kind::kUnsure,
                      .detail = "it was prepared on another server of " + evidence.server +
                                ", and it is unknown whether this server has received it"};
    }
  }
  if (same_name || succession.HasFollowed(uuid, evidence.uuid)) return Origin{};
  return Origin{.kind = Kind::kElsewhere,
                .detail = "it was prepared on " + evidence.server + ", and this is " + *here};
}

}  // namespace assent::adapters::mysql
