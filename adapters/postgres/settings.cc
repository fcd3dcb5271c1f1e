#include "adapters/postgres/settings.h"

#include <chrono>
#include <string_view>
#include <utility>

#include "adapters/postgres/connection.h"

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

// Ends a running statement when its connection is lost. The setting exists from version 14, and
// only some platforms accept it.
constexpr char kCheckConnection[] =
    "CASE WHEN pg_catalog.current_setting('client_connection_check_interval', true) = '0'"
    " AND pg_catalog.version() LIKE '%linux%'"
    " THEN pg_catalog.set_config('client_connection_check_interval', '1s', false) END";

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

}  // namespace

std::string SettingsText(const ConnectOptions& options, Purpose purpose) {
  std::string text;
  for (const auto& [name, value] : SettingsOf(options, purpose)) {
    text += (text.empty() ? "SET " : "; SET ") + name + " = '" + value + "'";
  }
  // Drops any default role of this user: branches are finished as their owner, which is the user
  // itself (RESET ROLE would return to the default role).
  if (purpose == Purpose::kFinish) text += "; SET ROLE NONE";
  if (purpose == Purpose::kWork) text.append("; SELECT ").append(kCheckConnection);
  return text;
}

std::vector<std::string> ForgetSteps(const ConnectOptions& options, bool no_position) {
  std::string last =
      std::string(
          "SELECT EXISTS (SELECT FROM pg_catalog.pg_prepared_statement() WHERE from_sql), ") +
      (no_position ? "NULL, " : "pg_catalog.pg_current_wal_insert_lsn(), ") + kSynchronous +
      ", pg_catalog.current_setting('plpgsql.variable_conflict', true) IS NOT NULL"
      ", pg_catalog.current_setting('default_transaction_read_only') = 'on'"
      ", pg_catalog.pg_advisory_unlock_all()";
  for (const auto& [name, value] : SettingsOf(options, Purpose::kWork)) {
    last += ", pg_catalog.set_config('" + name + "', '" + value + "', false)";
  }
  last.append(", ").append(kCheckConnection);
  return {"RESET ROLE", "RESET ALL", "DISCARD SEQUENCES", std::move(last)};
}

std::string ForgetText(const ConnectOptions& options, bool no_position) {
  std::string text = "DEALLOCATE ALL; SET SESSION AUTHORIZATION DEFAULT; CLOSE ALL; UNLISTEN *";
  for (const std::string& step : ForgetSteps(options, no_position)) text += "; " + step;
  return text;
}

}  // namespace assent::adapters::postgres
