// Waits for metadata locks, which include the locks of GET_LOCK. InnoDB's tables do not show them.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "adapters/mysql/connection/connection.h"
#include "adapters/resource_manager.h"

namespace assent::adapters::mysql {

// Such a wait is named "<kMetadataWait><id of the request>/<number of the statement>".
inline constexpr std::string_view kMetadataWait = "metadata ";

// The waits that the server shows to this user; CheckMetadataWaits reports what it hides. On
// connections of Purpose::kFinish.
std::variant<std::vector<branch::LockWait>, SqlError> ReadMetadataWaits(Connection& connection);

// Adds advice if a setting or a privilege is missing.
void CheckMetadataWaits(Connection& connection, const std::string& user, ProbeReport* report);

// The lock's name, if the statement calls GET_LOCK once and with a plain literal. Pure.
std::optional<std::string> LiteralLockName(std::string_view sql);

}  // namespace assent::adapters::mysql
