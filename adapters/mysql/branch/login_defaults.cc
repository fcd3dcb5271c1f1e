#include "adapters/mysql/branch/login_defaults.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "adapters/mysql/sql/screening.h"

namespace assent::adapters::mysql {
namespace {

// The variables that affect results, errors, stored or replicated data, or the adapter itself, in
// any version of either server. Tuning variables take effect when the session is reset.
constexpr char kWatchedVariables[] =
    "'auto_increment_increment','auto_increment_offset','autocommit','binlog_format',"
    "'binlog_row_image','block_encryption_mode','character_set_collations',"
    "'character_set_filesystem','check_constraint_checks','collation_server','completion_type',"
    "'cte_max_recursion_depth','default_collation_for_utf8mb4','default_regex_flags',"
    "'default_week_format','div_precision_increment','explicit_defaults_for_timestamp',"
    "'foreign_key_checks','general_log','group_concat_max_len','gtid_domain_id',"
    "'idle_readonly_transaction_timeout','idle_transaction_timeout',"
    "'idle_write_transaction_timeout','init_connect','innodb_lock_wait_timeout',"
    "'innodb_snapshot_isolation','innodb_strict_mode','lc_messages','lc_time_names',"
    "'lock_wait_timeout','max_allowed_packet','max_error_count','max_execution_time',"
    "'max_join_size','max_prepared_stmt_count','max_recursive_iterations','max_session_mem_used',"
    "'max_sort_length','max_sp_recursion_depth','max_statement_time','old_mode','read_only',"
    "'sql_auto_is_null','sql_big_selects','sql_mode','sql_notes','sql_safe_updates',"
    "'sql_select_limit','standard_compliant_cte','system_versioning_asof',"
    "'system_versioning_insert_history','time_zone','transaction_isolation',"
    "'transaction_read_only','tx_isolation','tx_read_only','unique_checks',"
    "'updatable_views_with_limit','wait_timeout','windowing_use_high_precision',"
    "'xa_detach_on_prepare','activate_all_roles_on_login','mandatory_roles',"
    "'server_id','old_passwords','sql_quote_show_create'";

// MariaDB has the default role in SHOW GRANTS.
constexpr char kAskForDefaultRoles[] =
    "SELECT role_name, role_host FROM information_schema.applicable_roles WHERE is_default = 'YES'"
    " ORDER BY 1, 2 LIMIT 100000";

constexpr char kDefaultsName[] = "assent_defaults";

}  // namespace

bool UsesDatabaseDefaults(const std::string& sql) {
  return Mentions(sql, "collation_database") || Mentions(sql, "character_set_database") ||
         FirstWord(sql) == "LOAD";
}

std::optional<SqlError> LoginDefaults::BeforeStatement(Connection& connection,
                                                       const std::string& sql) {
  if (!UsesDatabaseDefaults(sql) || std::exchange(database_refreshed_, true)) return std::nullopt;
  auto answer = connection.Query("SELECT DATABASE() LIMIT 1");
  if (auto* error = std::get_if<SqlError>(&answer)) return std::move(*error);
  const auto& database = std::get<std::vector<Row>>(answer).at(0).at(0);
  if (!database) return std::nullopt;
  // MariaDB reloads nothing for a USE of the current database.
  if (auto error = connection.Run("USE information_schema")) return error;
  return connection.Run("USE " + Quoted(*database));
}

std::string WithoutCredentials(std::string grant) {
  const size_t begin = grant.find(" IDENTIFIED ");
  if (begin == std::string::npos || !grant.starts_with("GRANT ")) return grant;
  const size_t end = std::min(grant.find(" WITH ", begin), grant.size());
  return grant.erase(begin, end - begin);
}

std::optional<SqlError> LoginDefaults::Learn(Connection& connection, LastDefaults& last,
                                             const std::string& before) {
  const bool mariadb = connection.facts().flavour == Flavour::kMariadb;
  const auto known = connection.Query(std::string("SELECT variable_name FROM ") +
                                      (mariadb ? "information_schema" : "performance_schema") +
                                      ".global_variables WHERE variable_name IN (" +
                                      kWatchedVariables + ") ORDER BY 1 LIMIT 1000");
  if (const auto* names = std::get_if<std::vector<Row>>(&known)) {
    std::string variables = "SELECT CONCAT_WS(_binary '|'";
    for (const Row& name : *names) variables += ", @@global." + name.at(0).value_or("");
    variables += ") AS v LIMIT 1";
    queries_ = {variables, "SHOW GRANTS"};
    if (mariadb) queries_ = {"BEGIN NOT ATOMIC " + variables + "; SHOW GRANTS; END"};
    at_login_ = Read(connection);
    // Of the grants, only those of roles begin with a quoted name.
    const std::string grants = mariadb ? "" : at_login_.value_or("");
    if (grants.find("\nGRANT `") != std::string::npos ||
        grants.find("\nGRANT \"") != std::string::npos) {
      queries_.emplace_back(kAskForDefaultRoles);
      at_login_ = Read(connection);
    }
  }
  confirmed_ = at_login_ && last.Confirm(before, *at_login_);
  return connection.lost() ? std::optional(connection.Failed()) : std::nullopt;
}

std::optional<std::string> LoginDefaults::Read(Connection& connection) const {
  std::string defaults;
  for (const std::string& query : queries_) {
    for (auto& answer : connection.QueryEach({connection.ExecuteOr(kDefaultsName, query)})) {
      if (const auto* error = std::get_if<SqlError>(&answer)) {
        if (error->number == kErOptionPrevents) continue;  // skip_grant_tables
        return std::nullopt;
      }
      for (Row& row : std::get<std::vector<Row>>(answer)) {
        for (auto& value : row)
          defaults += WithoutCredentials(std::move(value).value_or("")) + '\n';
      }
    }
  }
  return defaults;
}

bool LoginDefaults::StillHold(Connection& connection, bool keep) {
  const bool first = !std::exchange(used_, true);
  database_refreshed_ = false;
  if (!first && !confirmed_) return false;
  if (!at_login_) return true;
  if (keep && !first) connection.KeepPrepared(kDefaultsName, queries_.front());
  return Read(connection) == at_login_;
}

}  // namespace assent::adapters::mysql
