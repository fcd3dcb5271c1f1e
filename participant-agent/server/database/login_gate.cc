#include "participant-agent/server/database/login_gate.h"

#include <chrono>
#include <optional>
#include <utility>
#include <variant>

#include "base/mutex.h"

namespace assent::agent {
namespace {

using adapters::FinishSession;
using adapters::ResourceManager;
using adapters::WorkError;
using adapters::WorkSession;

class GatedManager final : public ResourceManager {
 public:
  explicit GatedManager(std::unique_ptr<ResourceManager> manager) : manager_(std::move(manager)) {}

  std::variant<std::unique_ptr<WorkSession>, WorkError> OpenWorkSession() override {
    if (auto refusal = Closed()) return *std::move(refusal);
    return Noted(manager_->OpenWorkSession());
  }
  std::variant<std::unique_ptr<FinishSession>, WorkError> OpenFinishSession() override {
    if (auto refusal = Closed()) return *std::move(refusal);
    return Noted(manager_->OpenFinishSession());
  }
  Result<std::string> Identity() override { return manager_->Identity(); }
  Result<adapters::ProbeReport> Probe() override {
    auto report = manager_->Probe();
    if (report.ok()) Note(nullptr);
    return report;
  }
  Result<std::vector<branch::Inspection>> Inspect(
      const adapters::InspectRequest& request) override {
    if (auto refusal = Closed()) return Unavailable(refusal->detail);
    return manager_->Inspect(request);
  }
  Result<std::string> Position(std::chrono::milliseconds limit) override {
    if (auto refusal = Closed()) return Unavailable(refusal->detail);
    return manager_->Position(limit);
  }
  std::variant<std::unique_ptr<adapters::Snapshot>, WorkError> TakeSnapshot(
      std::chrono::milliseconds limit, bool of_primary) override {
    if (auto refusal = Closed()) return *std::move(refusal);
    return Noted(manager_->TakeSnapshot(limit, of_primary));
  }
  // Not gated: an operator needs the database's current response.
  Result<adapters::Examination> Examine() override { return manager_->Examine(); }
  Result<checkup::Check> MakeTables() override { return manager_->MakeTables(); }
  Result<std::unique_ptr<adapters::OrderGuard>> OpenOrderGuard() override {
    return manager_->OpenOrderGuard();
  }
  Result<std::unique_ptr<adapters::SqlSession>> OpenSqlSession() override {
    if (auto refusal = Closed()) return Unavailable(refusal->detail);
    return manager_->OpenSqlSession();
  }

 private:
  std::optional<WorkError> Closed() EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    if (!refusal_.has_value() || std::chrono::steady_clock::now() >= until_) return std::nullopt;
    return refusal_;
  }
  void Note(const WorkError* error) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    if (error == nullptr) {
      refusal_.reset();
      pause_.Reset();
    } else if (TroubleOf(error->cause) == Trouble::kRefused) {
      refusal_ = *error;
      until_ = std::chrono::steady_clock::now() + pause_.After(Trouble::kRefused);
    }
  }
  template <typename Opened>
  Opened Noted(Opened opened) {
    Note(std::get_if<WorkError>(&opened));
    return opened;
  }

  const std::unique_ptr<ResourceManager> manager_;
  Mutex mutex_;
  std::optional<WorkError> refusal_ GUARDED_BY(mutex_);
  MonotonicTime until_ GUARDED_BY(mutex_){};
  RetryPause pause_ GUARDED_BY(mutex_);
};

}  // namespace

Trouble TroubleOf(adapters::Cause cause) {
  return cause == adapters::Cause::kPermission || cause == adapters::Cause::kConfiguration
             ? Trouble::kRefused
             : Trouble::kAway;
}

Trouble TroubleOf(const Status& status) {
  return status.code() == Code::kPermissionDenied || status.code() == Code::kFailedPrecondition
             ? Trouble::kRefused
             : Trouble::kAway;
}

std::unique_ptr<ResourceManager> Gated(std::unique_ptr<ResourceManager> manager) {
  return std::make_unique<GatedManager>(std::move(manager));
}

}  // namespace assent::agent
