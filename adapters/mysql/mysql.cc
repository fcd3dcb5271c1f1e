// Implements adapters/resource_manager.h for MySQL and MariaDB. Start here: the sessions are in
// work_session.cc and finish_session.cc, and the handling of unknown gids is in finish.cc.
#include <memory>
#include <utility>

#include "adapters/common/current_server.h"
#include "adapters/common/promoted_names.h"
#include "adapters/mysql/branch/order_guard.h"
#include "adapters/mysql/branch/snapshot.h"
#include "adapters/mysql/branch/work_session.h"
#include "adapters/mysql/connection/connection.h"
#include "adapters/mysql/connection/sql_session.h"
#include "adapters/mysql/doctor/examine.h"
#include "adapters/mysql/doctor/probe.h"
#include "adapters/mysql/doctor/setup.h"
#include "adapters/mysql/finish/finish.h"
#include "adapters/mysql/finish/finish_session.h"
#include "adapters/mysql/finish/inspect.h"
#include "adapters/mysql/finish/witness.h"
#include "adapters/mysql/replication/identity.h"
#include "adapters/mysql/replication/position.h"
#include "adapters/resource_manager.h"

namespace assent::adapters {
namespace {

using mysql::Connection;
using mysql::FinishMemory;
using mysql::IdentityReader;
using mysql::MysqlFinishSession;
using mysql::MysqlWorkSession;
using mysql::Purpose;

Status ToStatus(const WorkError& error) {
  std::string text = error.detail + (error.code.empty() ? "" : " (" + error.code + ")");
  if (error.cause == Cause::kPermission) return PermissionDenied(std::move(text));
  if (error.cause == Cause::kConfiguration) return FailedPrecondition(std::move(text));
  return Unavailable(std::move(text));
}

class MysqlResourceManager final : public ResourceManager {
 public:
  explicit MysqlResourceManager(ConnectOptions options) : options_(std::move(options)) {
    options_.current_server = std::make_shared<CurrentServer>();
    options_.promoted_names = std::make_shared<PromotedNames>();
    memory_->replica_watch.Start(options_);
  }

  std::variant<std::unique_ptr<WorkSession>, WorkError> OpenWorkSession() override {
    auto opened = MysqlWorkSession::Open(options_, memory_, sessions_);
    if (auto* error = std::get_if<WorkError>(&opened)) return std::move(*error);
    return std::unique_ptr<WorkSession>(
        std::move(std::get<std::unique_ptr<MysqlWorkSession>>(opened)));
  }

  std::variant<std::unique_ptr<FinishSession>, WorkError> OpenFinishSession() override {
    auto opened = Open();
    if (auto* error = std::get_if<WorkError>(&opened)) return std::move(*error);
    // The identity is not read here: a branch that the server lists can be finished without it.
    return std::unique_ptr<FinishSession>(std::make_unique<MysqlFinishSession>(
        options_, std::move(std::get<std::unique_ptr<Connection>>(opened)), memory_));
  }

  Result<std::string> Identity() override {
    ConnectOptions limited = options_;
    limited.finish_timeout = limited.connect_timeout;
    auto opened = Connection::Open(limited, Purpose::kFinish);
    options_.current_server->set_refuses_logins(std::holds_alternative<WorkError>(opened));
    if (auto* error = std::get_if<WorkError>(&opened)) return ToStatus(*error);
    IdentityReader reader(options_);
    return reader.Read(*std::get<std::unique_ptr<Connection>>(opened));
  }

  Result<ProbeReport> Probe() override {
    auto opened = Open();
    if (auto* error = std::get_if<WorkError>(&opened)) return ToStatus(*error);
    IdentityReader reader(options_);
    auto report = RunProbe(*std::get<std::unique_ptr<Connection>>(opened), reader, options_);
    if (report.ok()) AddSeenFindings(&*report);
    return report;
  }

  Result<std::vector<branch::Inspection>> Inspect(const InspectRequest& request) override {
    ConnectOptions limited = options_;
    limited.connect_timeout = limited.finish_timeout = request.limit;
    auto opened = Connection::Open(limited, Purpose::kFinish);
    if (auto* error = std::get_if<WorkError>(&opened)) return ToStatus(*error);
    return mysql::Inspect(*std::get<std::unique_ptr<Connection>>(opened), limited, *memory_,
                          request);
  }

  Result<std::string> Position(std::chrono::milliseconds limit) override {
    ConnectOptions limited = options_;
    limited.connect_timeout = limited.finish_timeout = limit;
    auto opened = Connection::Open(limited, Purpose::kFinish);
    if (auto* error = std::get_if<WorkError>(&opened)) return ToStatus(*error);
    return mysql::ReadPosition(*std::get<std::unique_ptr<Connection>>(opened));
  }

  std::variant<std::unique_ptr<Snapshot>, WorkError> TakeSnapshot(std::chrono::milliseconds limit,
                                                                  bool of_primary) override {
    ConnectOptions limited = options_;
    limited.connect_timeout = limited.finish_timeout = limited.statement_timeout = limit;
    return mysql::TakeSnapshot(limited, of_primary);
  }

  Result<Examination> Examine() override {
    const ConnectOptions limited = WithExamineTimeouts();
    auto opened = Connection::Open(limited, Purpose::kFinish);
    std::optional<WorkError> refused;
    if (auto* error = std::get_if<WorkError>(&opened); error && mysql::IsDatabaseRefused(*error)) {
      refused = *error;
      ConnectOptions without_database = limited;
      without_database.database.clear();
      opened = Connection::Open(without_database, Purpose::kFinish);
    }
    if (auto* error = std::get_if<WorkError>(&opened)) return ToStatus(*error);
    auto examined =
        mysql::Examine(std::get<std::unique_ptr<Connection>>(std::move(opened)), limited, refused);
    if (examined.ok()) AddSeenFindings(&examined->report);
    if (examined.ok() && !options_.witness) {
      examined->report.findings.push_back(
          {.name = "witness",
           .value = "false",
           .remedy =
               "set witness = true for this resource: otherwise, if the reply to a commit is lost, "
               "a missing branch is assumed committed even if it was rolled back manually"});
    }
    return examined;
  }

  Result<checkup::Check> MakeTables() override {
    if (!options_.witness) {
      return checkup::Check{
          .level = checkup::Level::kAdvice,
          .name = "witness",
          .found = "the resource does not set `witness = true`, so no witness table was created",
          .remedy =
              "to record branch outcomes (docs/guides/databases.md), set witness = true for "
              "resource \"" +
              options_.resource + "\" in the agent's configuration, and restart the agent"};
    }
    auto opened = Connection::Open(WithExamineTimeouts(), Purpose::kFinish);
    if (auto* error = std::get_if<WorkError>(&opened)) return ToStatus(*error);
    return mysql::InitWitnesses(*std::get<std::unique_ptr<Connection>>(opened), options_);
  }

  Result<std::unique_ptr<OrderGuard>> OpenOrderGuard() override {
    ConnectOptions limited = options_;
    limited.finish_timeout = limited.connect_timeout;
    auto opened = Connection::Open(limited, Purpose::kFinish);
    if (auto* error = std::get_if<WorkError>(&opened)) return ToStatus(*error);
    return std::unique_ptr<OrderGuard>(std::make_unique<mysql::InnodbOrderGuard>(
        std::get<std::unique_ptr<Connection>>(std::move(opened))));
  }

  Result<std::unique_ptr<SqlSession>> OpenSqlSession() override {
    auto opened = mysql::OpenSqlSession(options_);
    if (auto* error = std::get_if<WorkError>(&opened)) return ToStatus(*error);
    return std::get<std::unique_ptr<SqlSession>>(std::move(opened));
  }

 private:
  void AddSeenFindings(ProbeReport* report) const {
    memory_->names_watch.Probed(report);
    for (Finding& finding : memory_->Findings()) report->findings.push_back(std::move(finding));
  }
  // Short timeouts, for calls on which an operator waits.
  ConnectOptions WithExamineTimeouts() const {
    ConnectOptions limited = options_;
    limited.connect_timeout = limited.finish_timeout = limited.examine_timeout;
    return limited;
  }
  std::variant<std::unique_ptr<Connection>, WorkError> Open() {
    return Connection::Open(options_, Purpose::kFinish);
  }

  ConnectOptions options_;
  // Shared, since sessions may outlive this object.
  const std::shared_ptr<FinishMemory> memory_ = std::make_shared<FinishMemory>();
  const std::shared_ptr<MysqlWorkSession::Shared> sessions_ =
      std::make_shared<MysqlWorkSession::Shared>();
};

}  // namespace

std::unique_ptr<ResourceManager> MakeMysql(ConnectOptions options) {
  return std::make_unique<MysqlResourceManager>(std::move(options));
}

}  // namespace assent::adapters
