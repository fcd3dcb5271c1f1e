#include "ctl/admin/installation_script.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "adapters/common/tables.h"
#include "base/concat.h"
#include "base/visible.h"
#include "outbox/store/schema.h"

namespace assent::ctl {
namespace {

// A subscriber stops at the first change of a table that it lacks.
constexpr std::string_view kCheckPublications = R"(DO $$
BEGIN
  IF EXISTS (SELECT FROM pg_catalog.pg_publication WHERE puballtables)
      AND current_setting('assent.subscribers_ready', true) IS DISTINCT FROM 'on' THEN
    RAISE EXCEPTION 'a publication is FOR ALL TABLES'
      USING HINT = 'Run this script on its subscribers, and then here after SET assent.subscribers_ready = on.';
  END IF;
END $$)";

class ScriptWriter {
 public:
  explicit ScriptWriter(const Installation& installation)
      : installation_(installation),
        postgres_(installation.kind == "postgresql"),
        agent_(installation.roles + "_agent"),
        app_(installation.roles + "_app"),
        publisher_(installation.roles + "_publisher") {}

  Result<std::string> Write() && {
    const auto is_plain = [](char c) {
      return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_';
    };
    const size_t bytes_max = installation_.kind == "mysql" ? 32 : 63;
    if (!std::ranges::all_of(publisher_, is_plain) || publisher_[0] < 'a' ||
        publisher_.size() > bytes_max) {
      return InvalidArgument(
          Concat({"the role name '", Visible(publisher_),
                  "' must be a letter and then a-z, 0-9 or '_', with at most ",
                  std::to_string(bytes_max), " characters; give another prefix with --roles"}));
    }
    text_ = Concat({"-- Assent's installation, version 1, for ", installation_.kind,
                    ". Run it in the resource's database.\n"});
    postgres_ ? AddPostgres() : AddMysql();
    if (installation_.inbox) AddInbox();
    if (installation_.outbox) AddOutbox();
    if (!postgres_ && installation_.server_privileges) AddServerPrivileges();
    return std::move(text_);
  }

 private:
  void Add(std::string_view statement) { text_ += Concat({statement, ";\n"}); }
  void Grant(std::string_view privileges, const std::string& role) {
    Add(Concat({"GRANT ", privileges, " TO ", role}));
  }

  // A migration tool needs no privilege on roles that an administrator has created before.
  void AddPostgres() {
    Add(kCheckPublications);
    Add(Concat({"DO $$\nBEGIN\n", PostgresRole(app_, ""), PostgresRole(agent_, ""),
                PostgresRole(publisher_, " IN ROLE " + app_), "END $$"}));
    for (const std::string& statement : adapters::PostgresMarkTableSql()) Add(statement);
    Grant(Concat({"INSERT, UPDATE ON ", adapters::kPostgresMarkTable}), agent_);
    for (const std::string& statement : adapters::PostgresOrderTableSql()) Add(statement);
    Grant(Concat({"DELETE ON ", adapters::kPostgresOrderTable}), agent_);
  }
  static std::string PostgresRole(const std::string& name, const std::string& options) {
    return Concat({"  IF pg_catalog.to_regrole('", name, "') IS NULL THEN\n    CREATE ROLE ", name,
                   options, ";\n  END IF;\n"});
  }

  // On MariaDB a user has only one default role, so the publisher's includes the application's.
  void AddMysql() {
    for (const std::string& role : {agent_, app_, publisher_})
      Add("CREATE ROLE IF NOT EXISTS " + role);
    Grant(app_, publisher_);
    Add(adapters::InnodbMarkTableSql("assent_history"));
    Add(adapters::NamesTableSql("assent_names"));
    Add(adapters::WitnessTableSql("assent_witness"));
    Add(adapters::InnodbOrderTableSql());
    if (installation_.kind == "mariadb") Add(adapters::IdentityTableSql("assent_identity"));
    Grant("SELECT, INSERT, UPDATE, DELETE ON *", agent_);
    for (const char* table : {"assent_names", "assent_witness", "assent_commit_order"})
      Grant(Concat({"INSERT ON ", table}), app_);
  }

  void AddInbox() {
    text_ += outbox::SchemaScript(installation_.kind, outbox::Part::kInbox);
    Grant(postgres_ ? "EXECUTE ON FUNCTION public.assent_step(text, text, text)"
                    : "EXECUTE ON PROCEDURE assent_step",
          app_);
    AddAgentGrants(outbox::Part::kInbox);
  }

  // The agent's grants come last: applications must be able to seal once the agent sees the outbox.
  void AddOutbox() {
    text_ += outbox::SchemaScript(installation_.kind, outbox::Part::kOutbox);
    if (postgres_) {
      Grant(
          "EXECUTE ON FUNCTION public.assent_publish(text, text, text, text), "
          "public.assent_publish(text, text, bytea, text)",
          publisher_);
    } else {
      Grant("EXECUTE ON PROCEDURE assent_seal", app_);
      Grant("EXECUTE ON PROCEDURE assent_publish", publisher_);
    }
    AddAgentGrants(outbox::Part::kOutbox);
  }

  void AddAgentGrants(outbox::Part part) {
    for (const std::string& grant : outbox::AgentRoleGrants(installation_.kind, part, agent_))
      Add(grant);
  }

  void AddServerPrivileges() {
    std::vector<std::string> tables = {"metadata_locks", "threads", "events_transactions_current"};
    if (installation_.kind == "mariadb") {
      Grant("PROCESS, CONNECTION ADMIN ON *.*", agent_);
    } else {
      Grant("XA_RECOVER_ADMIN, REPLICATION CLIENT, PROCESS, CONNECTION_ADMIN ON *.*", agent_);
      tables.insert(tables.end(), {"user_variables_by_thread", "data_lock_waits", "data_locks"});
    }
    for (const std::string& table : tables) Grant("SELECT ON performance_schema." + table, agent_);
  }

  const Installation& installation_;
  const bool postgres_;
  const std::string agent_;
  const std::string app_;
  const std::string publisher_;
  std::string text_;
};

}  // namespace

Result<std::string> InstallationScript(const Installation& installation) {
  return ScriptWriter(installation).Write();
}

}  // namespace assent::ctl
