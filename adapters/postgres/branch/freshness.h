// Checks whether a session that has been reset still equals a new connection. A reset restores the
// defaults of the session's login, not the current ones, and some state survives every reset.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "adapters/common/session_reuse.h"
#include "adapters/postgres/branch/column_watch.h"
#include "adapters/postgres/connection/connection.h"

namespace assent::adapters::postgres {

// One for each session. Not thread-safe.
class Freshness {
 public:
  // Shared by the sessions of a server.
  struct Shared {
    LastDefaults defaults;
    ColumnWatch columns;
  };

  // Construct it before the session connects.
  explicit Freshness(std::shared_ptr<Shared> shared);
  // Call it right after the session has connected.
  std::optional<Failure> Learn(Connection& connection, const ServerFacts& server);

  void NoteStatement(const std::string& sql, const std::vector<Value>& parameters);
  // `result` is that of the last of ResetSteps.
  void NoteReset(const PgResult& result);

  // Returns the reason if the session must be replaced. Call it before each branch, with the
  // announced statements or null.
  std::optional<std::string> WhyOutdated(Connection& connection,
                                         const std::vector<Statement>* announced);
  // Send these right after BEGIN. They fail with kDefaultsChanged if the defaults of the role, the
  // database or the server have changed, so that the server skips the branch.
  const std::vector<std::string>& guard_steps() const { return guard_steps_; }
  static constexpr char kDefaultsChanged[] = "22P02";
  // Whether a column has changed during the branch, after the session had compiled its functions.
  // Call it after PREPARE.
  bool MayHaveUsedOldTypes(Connection& connection);
  bool ChecksTypesAfterPrepare() const { return began_with_functions_ && columns_ != ""; }

  // The default at login; zero if there is none.
  std::chrono::milliseconds lock_timeout() const { return lock_timeout_; }
  // The whole server has default_transaction_read_only on, as before a switchover.
  bool server_read_only() const;
  bool database_read_only() const { return server_read_only() || read_only_by_ == "database"; }

 private:
  std::optional<Failure> LearnDefaults(Connection& connection, const std::string& rows,
                                       int version);
  // Moves the settings that a branch has touched to `leftover_` or `predefined_`. False if the
  // server did not answer.
  bool ClassifySettings(Connection& connection);

  std::shared_ptr<Shared> shared_;
  std::string defaults_before_;
  std::optional<std::string> columns_;  // A digest from before the session compiled any function.
  std::vector<std::string> guard_steps_;
  std::string account_settings_;  // Of role and database, in lower case, each after a newline.
  std::chrono::milliseconds lock_timeout_{0};
  std::string read_only_by_;  // The source of that setting at login; empty if it was off.
  bool became_read_only_ = false;

  bool used_ = false;
  std::optional<std::string> why_single_use_;
  bool has_functions_ = false;  // PL/pgSQL is loaded.
  bool began_with_functions_ = false;
  // Custom settings (session_traces.h).
  std::set<std::string> touched_;
  std::set<std::string> leftover_;
  std::set<std::string> predefined_;
};

}  // namespace assent::adapters::postgres
