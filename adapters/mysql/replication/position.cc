#include "adapters/mysql/replication/position.h"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "adapters/mysql/connection/errors.h"
#include "adapters/mysql/finish/listing.h"
#include "adapters/mysql/replication/primary.h"

namespace assent::adapters::mysql {
namespace {

constexpr int kErParse = 1064;

std::string TextAt(const std::vector<Row>& rows, size_t column) {
  if (rows.empty() || rows[0].size() <= column) return "";
  std::string text = rows[0][column].value_or("");
  std::erase(text, '\n');  // MySQL breaks long sets of GTIDs into lines.
  return text;
}

// MySQL 8.4 supports only the second statement; MariaDB 10.11 and MySQL 8.0 only the first.
std::variant<std::vector<Row>, SqlError> AskForFile(Connection& connection) {
  auto told = connection.Query("SHOW MASTER STATUS");
  const auto* error = std::get_if<SqlError>(&told);
  if (error == nullptr || error->number != kErParse) return told;
  return connection.Query("SHOW BINARY LOG STATUS");
}

// The end of the last transaction in MariaDB's log. Unlike SHOW MASTER STATUS it needs no
// privilege.
constexpr char kMariadbLogEnd[] =
    "SELECT MAX(IF(variable_name = 'BINLOG_SNAPSHOT_FILE', variable_value, NULL)),"
    " MAX(IF(variable_name = 'BINLOG_SNAPSHOT_POSITION', variable_value, NULL))"
    " FROM information_schema.session_status";

}  // namespace

Result<std::string> ReadPosition(Connection& connection) {
  if (Status primary = RequirePrimary(WhyNotPrimary(connection)); !primary.ok()) return primary;
  const bool mariadb = connection.facts().flavour == Flavour::kMariadb;
  // Every user may read these variables, but the file name needs a privilege.
  auto gtids = connection.Query(std::string("SELECT @@global.log_bin, @@global.") +
                                (mariadb ? "gtid_binlog_pos" : "gtid_executed"));
  if (const auto* error = std::get_if<SqlError>(&gtids)) return Unavailable(TextOf(*error));
  if (TextAt(std::get<std::vector<Row>>(gtids), 0) != "1") {
    return FailedPrecondition(
        "the server keeps no binary log, so point-in-time recovery is impossible: enable log_bin");
  }
  std::string position;
  const auto add = [&position](const std::string& name, const std::string& value) {
    if (!value.empty()) position += (position.empty() ? "" : " ") + name + "=" + value;
  };
  auto file = AskForFile(connection);
  if (mariadb && std::holds_alternative<SqlError>(file)) file = connection.Query(kMariadbLogEnd);
  if (const auto* error = std::get_if<SqlError>(&file);
      error && error->number != kErSpecificAccessDenied) {
    return Unavailable(TextOf(*error));
  }
  if (const auto* rows = std::get_if<std::vector<Row>>(&file)) {
    add("file", TextAt(*rows, 0));
    add("position", TextAt(*rows, 1));
  }
  add("gtid", TextAt(std::get<std::vector<Row>>(gtids), 1));
  if (!position.empty()) return position;
  return PermissionDenied(
      "the server assigns no GTIDs, and this user can't read the binary log position: grant it " +
      std::string(mariadb ? "BINLOG MONITOR" : "REPLICATION CLIENT") + " ON *.*");
}

}  // namespace assent::adapters::mysql
