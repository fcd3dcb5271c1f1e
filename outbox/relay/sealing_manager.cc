#include "outbox/relay/sealing_manager.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include "outbox/relay/forwarding.h"

namespace assent::outbox {
namespace {

struct Sealing {
  const adapters::Kind& kind;
  const std::string database;
  std::atomic<bool> on = false;
};

class SealingSession final : public ForwardingSession {
 public:
  SealingSession(std::unique_ptr<WorkSession> inner, std::shared_ptr<const Sealing> sealing)
      : ForwardingSession(std::move(inner)), sealing_(std::move(sealing)) {}

  // The seal has to come between the statements and the prepare.
  void Announce(const std::vector<adapters::Statement>& statements, bool prepare) override {
    prepare_announced_ = prepare && !sealing_->on;
    inner().Announce(statements, prepare_announced_);
  }
  std::optional<adapters::WorkError> Start(const Gid& gid,
                                           const adapters::StartOptions& options) override {
    gtrid_ = gid.gtrid;
    // Such a branch began before any destination was registered, or keeps no change.
    exempt_ = std::exchange(prepare_announced_, false) || options.must_not_write;
    return inner().Start(gid, options);
  }
  std::variant<adapters::ResultSet, adapters::WorkError> Execute(
      const std::string& sql, const std::vector<adapters::Value>& parameters,
      bool keep_on_error) override {
    return inner().Execute(sql, parameters, keep_on_error);
  }
  Result<adapters::StatementResult> ExecuteStreamed(const adapters::Statement& statement,
                                                    adapters::RowSink& sink) override {
    return inner().ExecuteStreamed(statement, sink);
  }
  adapters::PrepareAnswer Prepare() override {
    if (exempt_ || !sealing_->on) return inner().Prepare();
    auto sealed = inner().Execute(sealing_->kind.seal_sql(gtrid_, sealing_->database), {}, false);
    auto* error = std::get_if<adapters::WorkError>(&sealed);
    return error == nullptr ? inner().Prepare() : Refuse(std::move(*error));
  }

 private:
  const std::shared_ptr<const Sealing> sealing_;
  Gtrid gtrid_;
  bool prepare_announced_ = false;
  bool exempt_ = false;
};

class SealingManager final : public ForwardingManager {
 public:
  SealingManager(std::unique_ptr<ResourceManager> inner, const adapters::Kind& kind,
                 std::string database)
      : ForwardingManager(std::move(inner)), sealing_(new Sealing{kind, std::move(database)}) {}

  std::variant<std::unique_ptr<adapters::WorkSession>, adapters::WorkError> OpenWorkSession()
      override {
    auto opened = inner().OpenWorkSession();
    auto* session = std::get_if<std::unique_ptr<adapters::WorkSession>>(&opened);
    if (session == nullptr) return opened;
    return std::make_unique<SealingSession>(std::move(*session), sealing_);
  }
  // The agent announces the outbox only after this has returned.
  Result<adapters::ProbeReport> Probe() override {
    Result<adapters::ProbeReport> report = inner().Probe();
    if (!report.ok()) return report;
    // The driver ignores the report of a standby, which may lag.
    const bool standby = std::ranges::any_of(report->findings, &adapters::Finding::transient);
    if (!standby) sealing_->on = report->has_outbox;
    return report;
  }

 private:
  const std::shared_ptr<Sealing> sealing_;
};

}  // namespace

std::unique_ptr<adapters::ResourceManager> WithSeals(
    std::unique_ptr<adapters::ResourceManager> manager, const adapters::Kind& kind,
    std::string database) {
  return std::make_unique<SealingManager>(std::move(manager), kind, std::move(database));
}

}  // namespace assent::outbox
