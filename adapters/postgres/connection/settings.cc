#include "adapters/postgres/connection/settings.h"

#include <chrono>
#include <string_view>
#include <utility>

#include "adapters/postgres/connection/connection.h"

namespace assent::adapters::postgres {
namespace {

std::string Quoted(std::string_view value) {
  std::string quoted = "'";
  for (char c : value) {
    if (c == '\'' || c == '\\') quoted += '\\';
    quoted += c;
  }
  return quoted + "'";
}

}  // namespace

std::string ConnectionText(const ConnectOptions& options, Purpose purpose) {
  // libpq counts in seconds, and treats 1 as 2.
  auto seconds = std::chrono::ceil<std::chrono::seconds>(options.connect_timeout).count();
  std::string text =
      "host=" + Quoted(options.host) +
      " port=" + std::to_string(options.port == 0 ? 5432 : options.port) +
      " dbname=" + Quoted(options.database) + " user=" + Quoted(options.user) +
      " application_name=" +
      Quoted(std::string(purpose == Purpose::kWork ? "assent work " : "assent finish ") +
             options.resource) +
      " client_encoding=UTF8 gssencmode=disable" + " connect_timeout=" + std::to_string(seconds);
  // Set explicitly, so that PGOPTIONS from the environment is ignored: PgBouncer refuses
  // connections with options.
  text += " options=''";
  const std::string password = options.password.Get();
  if (!password.empty()) text += " password=" + Quoted(password);
  if (options.tls_ca_file.empty()) {
    text += " sslmode=prefer";
  } else {
    text += " sslmode=verify-full sslrootcert=" + Quoted(options.tls_ca_file);
  }
  // A host that vanishes silently must not block a session forever, and work statements may have no
  // timeout. These wait only for the other host's kernel, never for a slow statement.
  text += " keepalives_idle=10 keepalives_interval=5 keepalives_count=4";
  text += " tcp_user_timeout=" + std::to_string(options.finish_timeout.count());
  // libpq uses the last value of a repeated keyword.
  for (const auto& [name, value] : options.parameters) text += " " + name + "=" + Quoted(value);
  return text;
}

namespace {

using NamesAndValues = std::vector<std::pair<std::string, std::string>>;

NamesAndValues SettingsOf(const ConnectOptions& options, Purpose purpose) {
  // Output formats in which values read back unchanged.
  NamesAndValues settings = {
      {"client_encoding", "UTF8"}, {"extra_float_digits", "1"}, {"DateStyle", "ISO"}};
  // The server ends the session, and frees its locks, after 12 s without a packet from this host.
  // On Linux the last setting overrides tcp_keepalives_count.
  if (!options.host.starts_with('/')) {
    settings.insert(settings.end(), {{"tcp_keepalives_idle", "4"},
                                     {"tcp_keepalives_interval", "2"},
                                     {"tcp_user_timeout", "12000"}});
  }
  if (purpose == Purpose::kWork) {
    if (options.statement_timeout.count() > 0) {
      settings.emplace_back("statement_timeout", std::to_string(options.statement_timeout.count()));
    }
    // Cursors are read to the end (cursor.h), so plan for the total time, not for the first row.
    settings.emplace_back("cursor_tuple_fraction", "1");
    // See Connection::Reports.
    settings.emplace_back("trace_notify", "on");
    settings.emplace_back("client_min_messages", "debug1");
  } else {
    settings.emplace_back("statement_timeout", std::to_string(options.finish_timeout.count()));
    // Plan each prepared statement only once: none of the adapter's plans depends on its
    // parameters.
    settings.emplace_back("plan_cache_mode", "force_generic_plan");
    settings.emplace_back("client_min_messages", "warning");  // See Connection::Reports.
    // Keeps another user's function of the same name from running with this user's privileges.
    settings.emplace_back("search_path", "pg_catalog");
  }
  return settings;
}

NamesAndValues SettingsAfterReset(const ConnectOptions& options, LoginFacts login) {
  NamesAndValues settings = SettingsOf(options, Purpose::kWork);
  if (login.connection_check) settings.emplace_back("client_connection_check_interval", "1s");
  return settings;
}

std::string SetStatements(const NamesAndValues& settings) {
  std::string text;
  for (const auto& [name, value] : settings) {
    text += (text.empty() ? "SET " : "; SET ") + name + " = '" + value + "'";
  }
  return text;
}

// The last step of a reset. `has_prepared` is its first column.
std::string StateQuery(const std::string& has_prepared, LoginFacts login) {
  return "SELECT " + has_prepared + ", " +
         (login.has_position ? "pg_catalog.pg_current_wal_insert_lsn(), " : "NULL, ") +
         kSynchronous +
         ", pg_catalog.current_setting('plpgsql.variable_conflict', true) IS NOT NULL"
         ", pg_catalog.current_setting('default_transaction_read_only') = 'on'"
         ", pg_catalog.pg_advisory_unlock_all()";
}

}  // namespace

std::string SettingsText(const ConnectOptions& options, Purpose purpose) {
  const std::string text = SetStatements(SettingsOf(options, purpose));
  // Drops any default role of this user: branches are finished as their owner, which is the user
  // itself (RESET ROLE would return to the default role).
  return purpose == Purpose::kFinish ? text + "; SET ROLE NONE" : text;
}

// The setting exists from version 14, and only some platforms accept it.
std::string EnableConnectionCheckSql() {
  return "CASE WHEN pg_catalog.current_setting('client_connection_check_interval', true) = '0'"
         " AND pg_catalog.version() LIKE '%linux%'"
         " THEN pg_catalog.set_config('client_connection_check_interval', '1s', false) END"
         " IS NOT NULL";
}

// These steps are prepared statements, so one query is cheaper than a SET for each setting.
std::vector<std::string> ResetSteps(const ConnectOptions& options, LoginFacts login) {
  std::string last =
      StateQuery("EXISTS (SELECT FROM pg_catalog.pg_prepared_statement() WHERE from_sql)", login);
  for (const auto& [name, value] : SettingsAfterReset(options, login)) {
    last += ", pg_catalog.set_config('" + name + "', '" + value + "', false)";
  }
  return {"RESET ROLE", "RESET ALL", "DISCARD SEQUENCES", std::move(last)};
}

// This text is parsed for every branch, and SET needs no plan.
std::string ResetText(const ConnectOptions& options, LoginFacts login) {
  return "DEALLOCATE ALL; SET SESSION AUTHORIZATION DEFAULT; CLOSE ALL; UNLISTEN *; RESET ROLE; "
         "RESET ALL; DISCARD SEQUENCES; " +
         SetStatements(SettingsAfterReset(options, login)) + "; " + StateQuery("false", login);
}

}  // namespace assent::adapters::postgres
