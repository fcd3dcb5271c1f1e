#include "adapters/postgres/branch/freshness.h"

#include <utility>

#include "adapters/common/text.h"
#include "adapters/postgres/sql/session_traces.h"
#include "adapters/postgres/sql/statement.h"

namespace assent::adapters::postgres {
namespace {

constexpr size_t kCustomSettingsMax = 256;
constexpr int kLoginTriggersSince = 170000;

constexpr char kAskForLogin[] =
    "SELECT pg_catalog.quote_ident(session_user)::regrole::oid,"
    " (EXTRACT(epoch FROM pg_catalog.current_setting('lock_timeout')::interval) * 1000)::int8,"
    " CASE WHEN pg_catalog.current_setting('default_transaction_read_only') = 'on' THEN"
    " (SELECT source"
    " FROM pg_catalog.pg_show_all_settings() WHERE name = 'default_transaction_read_only') END";

}  // namespace

Freshness::Freshness(std::shared_ptr<Shared> shared)
    : shared_(std::move(shared)),
      defaults_before_(shared_->defaults.Get()),
      columns_(shared_->columns.last()) {}

std::optional<Failure> Freshness::Learn(Connection& connection, const ServerFacts& server) {
  auto answer = connection.Run(kAskForLogin);
  if (auto* failure = std::get_if<Failure>(&answer)) return std::move(*failure);
  const PgResult& login = std::get<PgResult>(answer);
  lock_timeout_ = std::chrono::milliseconds(login.Number(0, 1));
  read_only_by_ = login.Text(0, 2);
  if (!columns_) columns_ = shared_->columns.Read(connection);
  auto failure = LearnDefaults(connection,
                               " FROM pg_catalog.pg_db_role_setting WHERE setdatabase IN ('0', '" +
                                   server.identity.database + "') AND setrole IN ('0', '" +
                                   std::string(login.Text(0, 0)) + "')",
                               server.version);
  if (!failure || failure->lost) return failure;
  why_single_use_ = "its defaults can't be checked: " + failure->Text();
  return std::nullopt;
}

std::optional<Failure> Freshness::LearnDefaults(Connection& connection, const std::string& rows,
                                                int version) {
  const std::string login_triggers = version < kLoginTriggersSince
                                         ? "false"
                                         : "EXISTS (SELECT FROM pg_catalog.pg_event_trigger"
                                           " WHERE evtevent = 'login' AND evtenabled <> 'D')";
  // Its value contains no user-supplied text. The load time is per process, and not comparable
  // between sessions.
  const std::string defaults = "pg_catalog.concat(ARRAY(SELECT xmin" + rows +
                               "), pg_catalog.pg_has_role(session_user, current_user, 'member'), " +
                               login_triggers + ")";
  auto answer =
      connection.Run("SELECT " + defaults + ", pg_catalog.pg_conf_load_time(), " + login_triggers +
                     ", pg_catalog.array_to_string(ARRAY(SELECT pg_catalog.unnest(setconfig)" +
                     rows + "), E'\\n'), pg_catalog.current_setting('role') = 'none'");
  if (auto* failure = std::get_if<Failure>(&answer)) return std::move(*failure);
  const PgResult& result = std::get<PgResult>(answer);
  const std::string found(result.Text(0, 0));
  account_settings_ = "\n" + AsciiLowercase(result.Text(0, 3));
  guard_steps_ = {"SELECT (CASE WHEN " + defaults + " = '" + found +
                      "' AND pg_catalog.pg_conf_load_time() = '" + std::string(result.Text(0, 1)) +
                      "' THEN '0' ELSE 'assent reconnects because defaults have changed' END)::int",
                  // The query has taken a snapshot, which is too early for the branch.
                  "COMMIT AND CHAIN"};
  if (!shared_->defaults.Confirm(defaults_before_, found)) {
    why_single_use_ = "its defaults may have changed during its login";
  }
  if (result.IsTrue(0, 4) && account_settings_.find("\nrole=") != std::string::npos &&
      account_settings_.find("\nrole=none") == std::string::npos) {
    why_single_use_ = "its default role was refused at login, and may have been granted since";
  }
  if (result.IsTrue(0, 2)) why_single_use_ = "a reset undoes the settings of login triggers";
  return std::nullopt;
}

void Freshness::NoteStatement(const std::string& sql, const std::vector<Value>& parameters) {
  if (why_single_use_) return;
  const Traces traces = TracesOf(sql, parameters);
  for (const std::string& name : traces.settings) {
    if (!leftover_.contains(name) && !predefined_.contains(name)) touched_.insert(name);
  }
  if (traces.other ||
      touched_.size() + leftover_.size() + predefined_.size() > kCustomSettingsMax) {
    why_single_use_ = "a statement has left state that can't be reset";
  }
}

void Freshness::NoteReset(const PgResult& result) {
  has_functions_ = result.IsTrue(0, 3);
  became_read_only_ = read_only_by_.empty() && result.IsTrue(0, 4);
}

bool Freshness::server_read_only() const {
  return became_read_only_ || read_only_by_ == "configuration file" ||
         read_only_by_ == "command line";
}

bool Freshness::ClassifySettings(Connection& connection) {
  if (touched_.empty()) return true;
  std::string question = "SELECT 0";
  // TracesOf allows neither quotes nor backslashes in a name.
  for (const std::string& name : touched_) {
    question += ", pg_catalog.current_setting('" + name + "', true)";
  }
  const auto answer = connection.Run(question);
  const auto* values = std::get_if<PgResult>(&answer);
  if (values == nullptr) return false;
  int column = 0;
  for (const std::string& name : std::exchange(touched_, {})) {
    if (values->IsNull(0, ++column)) continue;
    const bool has_default = !values->Text(0, column).empty() ||
                             account_settings_.find("\n" + name + "=") != std::string::npos;
    (has_default ? predefined_ : leftover_).insert(name);
  }
  return true;
}

std::optional<std::string> Freshness::WhyOutdated(Connection& connection,
                                                  const std::vector<Statement>* announced) {
  if (connection.superseded()) return kOtherServer;
  if (!std::exchange(used_, true)) return std::nullopt;
  if (why_single_use_) return why_single_use_;
  if (!ClassifySettings(connection)) return "its custom settings can't be read";
  if (!leftover_.empty() && (announced == nullptr || !BeginBySetting(*announced, leftover_))) {
    return "an earlier branch has defined the setting " + *leftover_.begin();
  }
  if (connection.too_old()) return kSessionTooOld;
  began_with_functions_ = has_functions_;
  if (!has_functions_ || (columns_ && shared_->columns.Read(connection) == columns_))
    return std::nullopt;
  return "columns may have changed since it compiled its functions";
}

bool Freshness::MayHaveUsedOldTypes(Connection& connection) {
  return ChecksTypesAfterPrepare() && shared_->columns.Read(connection) != columns_;
}

}  // namespace assent::adapters::postgres
