#include "adapters/mysql/connection/server_facts.h"

#include <cstdio>
#include <cstdlib>
#include <optional>
#include <vector>

#include "adapters/mysql/connection/connection.h"
#include "adapters/mysql/replication/primary.h"
#include "adapters/mysql/sql/lexer.h"
#include "adapters/mysql/sql/screening.h"

namespace assent::adapters::mysql {
namespace {

// The most common init_connect. Connection::SetNames repeats its effect.
bool OnlySetsNames(std::string_view sql) {
  Lexer lexer(sql);
  for (Token token = lexer.Next(); token.kind != Token::Kind::kEnd; token = lexer.Next()) {
    const bool expected = token.IsWord("SET") || token.IsWord("NAMES") || token.IsWord("COLLATE") ||
                          token.IsWord("COLLATION_CONNECTION") || token.Is("=") || token.Is(";") ||
                          token.Is(",") || Mentions(token.text, "utf8");
    if (!expected) return false;
  }
  return true;
}

}  // namespace

std::variant<ServerFacts, SqlError> ReadFacts(Connection& connection) {
  ServerFacts facts;
  auto variables = connection.Query(
      "SHOW SESSION VARIABLES WHERE Variable_name IN ('version', 'server_uuid', "
      "'xa_detach_on_prepare', 'innodb_rollback_on_timeout', 'autocommit', 'log_bin', "
      "'binlog_format', 'server_id')");
  if (auto* error = std::get_if<SqlError>(&variables)) return *error;
  bool logs_rows = false;
  for (const Row& row : std::get<std::vector<Row>>(variables)) {
    const std::string& name = *row[0];
    std::string value = row[1].value_or("");
    bool on = value == "ON" || value == "1";
    if (name == "version") {
      facts.version = value;
      if (value.find("MariaDB") != std::string::npos) facts.flavour = Flavour::kMariadb;
    } else if (name == "server_uuid") {
      facts.server_uuid = value;
    } else if (name == "xa_detach_on_prepare") {
      facts.detaches_on_prepare = on;
    } else if (name == "innodb_rollback_on_timeout") {
      facts.rollback_on_timeout = on;
    } else if (name == "autocommit") {
      facts.autocommit = on;
    } else if (name == "log_bin") {
      facts.log_bin = on;
    } else if (name == "server_id") {
      facts.server_id = std::strtoull(value.c_str(), nullptr, 10);
    } else if (name == "binlog_format") {
      logs_rows = value == "ROW";
    }
  }
  const bool mariadb = facts.flavour == Flavour::kMariadb;
  facts.logs_statements = mariadb && facts.log_bin && !logs_rows;
  facts.asked_at = std::chrono::steady_clock::now();
  // ProxySQL answers a bare CONNECTION_ID() with its own id, but forwards a sum to the server.
  auto id =
      connection.Query(std::string("SELECT CONNECTION_ID() + 0, UNIX_TIMESTAMP(), variable_value, "
                                   "CONCAT_WS(' ', @@hostname, @@port, @@datadir) FROM ") +
                       (mariadb ? "information_schema" : "performance_schema") +
                       ".global_status WHERE variable_name = 'UPTIME'");
  if (auto* error = std::get_if<SqlError>(&id)) return *error;
  const Row& row = std::get<std::vector<Row>>(id).at(0);
  facts.connection_id = std::strtoull(row[0].value_or("0").c_str(), nullptr, 10);
  SetStart(row[2].value_or("0"), std::strtoll(row[1].value_or("0").c_str(), nullptr, 10), &facts);
  facts.instance = row.back().value_or("") + "@" + std::to_string(facts.server_started);
  return facts;
}

std::variant<Login, SqlError> ReadLogin(Connection& connection) {
  auto answer = connection.Query(
      "SELECT @@global.init_connect, @@collation_connection, @@sql_select_limit, "
      "@@innodb_lock_wait_timeout, @@lock_wait_timeout, @@global.max_prepared_stmt_count, "
      "@@global.read_only LIMIT 1");
  if (auto* error = std::get_if<SqlError>(&answer)) return *error;
  const Row& row = std::get<std::vector<Row>>(answer).at(0);
  const auto text = [&row](size_t column) { return row.at(column).value_or(""); };
  const auto number = [&text](size_t column) {
    return std::strtoll(text(column).c_str(), nullptr, 10);
  };
  // The library's handshake requests this collation, regardless of the server's default.
  constexpr char kOfHandshake[] = "utf8mb4_general_ci";
  const bool chosen = text(1).starts_with("utf8mb4_") &&
                      (text(1) != kOfHandshake || Mentions(text(0), kOfHandshake));
  return Login{.ran_init_connect = !OnlySetsNames(text(0)),
               .collation = chosen ? text(1) : "",
               .select_limit = text(2) == kNoSelectLimit ? "" : text(2),
               .row_lock_seconds = number(3),
               .metadata_lock_seconds = number(4),
               .prepared_statements_max = static_cast<uint64_t>(number(5)),
               .writable = IsOff(text(6))};
}

void SetStart(const std::string& uptime, int64_t now, ServerFacts* facts) {
  // strtoull also parses "-5" as 2^64 - 5.
  const auto up = static_cast<int64_t>(std::strtoull(uptime.c_str(), nullptr, 10));
  facts->server_started = now - up;
  facts->uptime = up < 0 ? std::nullopt : std::optional(std::chrono::seconds(up));
}

Version VersionOf(const ServerFacts& facts) {
  Version version{};
  std::sscanf(facts.version.c_str(), "%d.%d.%d", &version[0], &version[1], &version[2]);
  return version;
}

}  // namespace assent::adapters::mysql
