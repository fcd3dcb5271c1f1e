#include "adapters/mysql/finish/origin.h"

#include <set>
#include <utility>

#include "adapters/common/current_server.h"
#include "adapters/mysql/finish/local_names.h"

namespace assent::adapters::mysql {
namespace {

using Kind = Origin::Kind;

// Whether the coordinators have made this server the resource's. Otherwise the resource's address
// may lead here by mistake.
bool IsAccepted(Connection& connection, IdentityReader& identity) {
  const auto name = identity.Read(connection);
  const auto& current = connection.options().current_server;
  return name.ok() && current != nullptr && current->IsAccepted(*name);
}

std::variant<Origin, SqlError> FindInLog(Connection& connection, IdentityReader& identity,
                                         const VoteEvidence& evidence,
                                         std::optional<ServerLog>& log) {
  auto here = identity.ReadEvidence(connection);
  if (!here.ok()) return Origin{.kind = Kind::kElsewhere, .detail = here.status().ToString()};
  const bool same_name = *here == evidence.server;
  const bool of_resource = same_name || IsAccepted(connection, identity);
  // MariaDB's GTIDs are unique only among servers that replicate from each other.
  if (!evidence.gtid.empty() && (same_name || !evidence.uuid.empty())) {
    if (!log) {
      auto read = ReadLog(connection);
      if (auto* error = std::get_if<SqlError>(&read)) return std::move(*error);
      log = std::get<ServerLog>(std::move(read));
    }
    switch (HasReceived(connection.facts().flavour, *log, evidence.gtid)) {
      case Received::kUnknown:
        break;
      case Received::kYes:
        return Origin{};
      case Received::kNo:
        // An application reads a GTID at or after its PREPARE, so this server may have committed
        // it.
        if (of_resource && !same_name && evidence.holder != Holder::kAgent) {
          return Origin{.kind = Kind::kUnsure,
                        .detail = "it was prepared on " + evidence.server + " by GTID " +
                                  evidence.gtid + ", which this server has never received"};
        }
        return Origin{.kind = of_resource ? Kind::kLost : Kind::kElsewhere,
                      .detail = "it was prepared on " + evidence.server + " as GTID " +
                                evidence.gtid + ", which this server has never received"};
      case Received::kUnsure:
        return Origin{.kind = Kind::kUnsure,
                      .detail = "it was prepared on another server of " + evidence.server +
                                ", and it is unknown whether this server has received it"};
    }
  }
  if (same_name) return Origin{};
  return Origin{.kind = of_resource ? Kind::kUnsure : Kind::kElsewhere,
                .detail = "it was prepared on " + evidence.server + ", and this is " + *here};
}

}  // namespace

std::variant<Origin, SqlError> FindOrigin(Connection& connection, IdentityReader& identity,
                                          const Gid& gid, const VoteEvidence& evidence,
                                          std::optional<ServerLog>& log) {
  auto found = FindInLog(connection, identity, evidence, log);
  const auto* origin = std::get_if<Origin>(&found);
  if (origin == nullptr || (origin->kind != Kind::kUnsure && origin->kind != Kind::kLost))
    return found;
  auto rows = ReadCommittedGids(connection, {ToString(gid)});
  if (auto* error = std::get_if<SqlError>(&rows)) return std::move(*error);
  if (std::get<std::set<std::string>>(rows).empty()) return found;
  return Origin{.kind = Kind::kCommitted,
                .detail = "its row in assent_names shows that it was committed"};
}

}  // namespace assent::adapters::mysql
