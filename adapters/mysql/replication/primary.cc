#include "adapters/mysql/replication/primary.h"

#include <utility>

namespace assent::adapters::mysql {
namespace {

// Column indexes in MySQL's SHOW REPLICA STATUS and MariaDB's SHOW ALL REPLICAS STATUS.
struct ReplicaColumns {
  size_t source;
  size_t io_running;  // "Yes", "Connecting", "Preparing", "No".
  size_t sql_running;
};
constexpr ReplicaColumns kOfMysql{.source = 1, .io_running = 10, .sql_running = 11};
constexpr ReplicaColumns kOfMariadb{.source = 3, .io_running = 12, .sql_running = 13};

// All channels of MySQL (except those of group replication, whose primary has a running one), and
// all named connections of MariaDB.
std::string ShowReplicas(const ServerFacts& facts) {
  if (facts.flavour == Flavour::kMariadb) return "SHOW ALL REPLICAS STATUS";
  return VersionOf(facts) < Version{8, 0, 22} ? "SHOW SLAVE STATUS" : "SHOW REPLICA STATUS";
}

std::string Text(const Row& row, size_t column) {
  return column < row.size() ? row[column].value_or("") : "";
}

}  // namespace

bool IsOff(std::string_view value) { return value == "OFF" || value == "0" || value.empty(); }

bool IsPrimary(const Why& why) {
  const auto* reason = std::get_if<std::optional<std::string>>(&why);
  return reason != nullptr && !reason->has_value();
}

std::vector<std::string> PrimaryQueries(const ServerFacts& facts) {
  // This count needs no privilege, but omits replication that receives events without applying
  // them.
  const std::string running = facts.flavour == Flavour::kMariadb
                                  ? ", (SELECT variable_value FROM information_schema.global_status"
                                    " WHERE variable_name = 'SLAVES_RUNNING')"
                                  : ", 0";
  return {"SELECT @@global.read_only" + running + " LIMIT 1", ShowReplicas(facts)};
}

Why WhyNotPrimaryBy(const ServerFacts& facts,
                    const std::vector<std::variant<std::vector<Row>, SqlError>>& answers) {
  if (answers.empty()) {
    return SqlError{.number = 0, .state = "", .message = "no result from the server for a query"};
  }
  if (const auto* error = std::get_if<SqlError>(&answers[0])) return *error;
  const Row& switches = std::get<std::vector<Row>>(answers[0]).at(0);
  if (!IsOff(Text(switches, 0))) {
    return "this server is read-only: a standby, or a primary under maintenance";
  }
  if (!IsOff(Text(switches, 1))) return "this server replicates from another";
  if (answers.size() < 2) return std::nullopt;
  if (const auto* error = std::get_if<SqlError>(&answers[1])) {
    // Few users have the privilege. Without it, rely on read_only and the identity.
    if (MeansConnectionLost(*error)) return *error;
    return std::nullopt;
  }
  const ReplicaColumns& columns = facts.flavour == Flavour::kMariadb ? kOfMariadb : kOfMysql;
  for (const Row& row : std::get<std::vector<Row>>(answers[1])) {
    const std::string io = Text(row, columns.io_running);
    const std::string sql = Text(row, columns.sql_running);
    if (io != "No" || sql != "No")
      return "this server replicates from " + Text(row, columns.source);
  }
  return std::nullopt;
}

Why WhyNotPrimary(Connection& connection) {
  return WhyNotPrimaryBy(connection.facts(),
                         connection.QueryEach(PrimaryQueries(connection.facts())));
}

Why WhyNotPrimaryForWork(Connection& connection) {
  std::vector<std::variant<std::vector<Row>, SqlError>> answers;
  for (const std::string& question : PrimaryQueries(connection.facts())) {
    answers.push_back(connection.Query(question));
    if (std::holds_alternative<SqlError>(answers.back())) break;
  }
  return WhyNotPrimaryBy(connection.facts(), answers);
}

Why WhyReadOnly(Connection& connection) {
  return WhyNotPrimaryBy(connection.facts(),
                         {connection.Query("SELECT @@global.read_only LIMIT 1")});
}

std::string OnlyWhereWritable(const ServerFacts& facts, const std::string& verb) {
  if (facts.flavour != Flavour::kMariadb) return verb;
  return std::string("BEGIN NOT ATOMIC ") + kFailIfReadOnly + "; " + verb + "; END";
}

std::optional<SqlError> RunWhileWritable(Connection& connection,
                                         const std::vector<std::string>& statements) {
  if (connection.facts().flavour == Flavour::kMariadb) {
    std::string all;
    for (const std::string& statement : statements) all += statement + "; ";
    return connection.Run(OnlyWhereWritable(connection.facts(), all + kFailIfReadOnly));
  }
  const auto check = [&connection]() -> std::optional<SqlError> {
    const Why why = WhyReadOnly(connection);
    if (IsPrimary(why)) return std::nullopt;
    if (const auto* error = std::get_if<SqlError>(&why)) return *error;
    return SqlError{
        .number = kErOptionPrevents, .state = "HY000", .message = "the server is read-only"};
  };
  if (auto error = check()) return error;
  for (const std::string& statement : statements) {
    if (auto error = connection.Run(statement)) return error;
  }
  return check();
}

}  // namespace assent::adapters::mysql
