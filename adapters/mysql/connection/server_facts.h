// The properties of a connection's server.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>

#include "adapters/mysql/connection/errors.h"

namespace assent::adapters::mysql {

class Connection;

// Read once, right after connecting.
struct ServerFacts {
  Flavour flavour = Flavour::kMysql;
  std::string version;  // "10.11.19-MariaDB-..."
  // The id that the server assigned to the connection. A proxy may report a different one.
  uint64_t connection_id = 0;
  // Seconds since 1970. The same for all connections of one server run, even after a clock change:
  // UPTIME is the server's current time minus this value, and both are read in one statement.
  int64_t server_started = 0;
  std::string instance;  // Uniquely identifies this run of this server.
  // When the agent noticed that this server had taken over from another.
  std::optional<std::chrono::steady_clock::time_point> took_over_at;
  std::chrono::steady_clock::time_point asked_at;  // At or before the time when `uptime` was read.
  // Rounded down. Unset if the server's clock was set back to before its start.
  std::optional<std::chrono::seconds> uptime;
  std::string server_uuid;           // MySQL only.
  bool detaches_on_prepare = false;  // MySQL from 8.0.29, unless switched off.
  bool rollback_on_timeout = false;  // A lock timeout rolls back the whole branch.
  uint64_t server_id = 0;
  bool log_bin = false;
  bool logs_statements = false;  // MariaDB with a binary log whose format is not ROW.
  bool autocommit = true;        // The default for new sessions.
};

// A session's state at login, after init_connect.
struct Login {
  bool ran_init_connect = false;  // An init_connect whose effects a reset would lose.
  std::string collation;          // Of utf8mb4, if init_connect has chosen one.
  std::string select_limit;       // sql_select_limit; empty if there is none.
  int64_t row_lock_seconds = 0;
  int64_t metadata_lock_seconds = 0;
  uint64_t prepared_statements_max = 0;
  bool writable = false;  // The server is not read-only.
};
std::variant<Login, SqlError> ReadLogin(Connection& connection);
inline constexpr char kNoSelectLimit[] = "18446744073709551615";

using Version = std::array<int, 3>;
Version VersionOf(const ServerFacts& facts);

std::variant<ServerFacts, SqlError> ReadFacts(Connection& connection);

// Derives the start time from the status variable UPTIME, which is the server's clock minus its
// start time. After the clock was set back it can be negative, which MariaDB prints as 2^64 - n.
// Pure.
void SetStart(const std::string& uptime, int64_t now, ServerFacts* facts);

}  // namespace assent::adapters::mysql
