#include "participant-agent/server/database/replica_router.h"

#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/mutex.h"

namespace assent::agent {
namespace {

using adapters::WorkError;
using adapters::WorkSession;

// Reads on a replica are not serialized with the primary's transactions, and locks there block no
// writer. A PostgreSQL standby rejects the serializable level ("Hot Standby" in its manual, under
// "Caveats").
bool FitsReplica(const adapters::StartOptions& options) {
  return options.read_only && !options.snapshot &&
         options.isolation != adapters::Isolation::kSerializable;
}

class RoutedWorkSession final : public WorkSession {
 public:
  RoutedWorkSession(std::unique_ptr<WorkSession> primary, ReplicaSet& replicas)
      : primary_(std::move(primary)), replicas_(replicas), kept_(replicas.size()) {}

  void Announce(const std::vector<adapters::Statement>& statements, bool prepare) override {
    announced_ = &statements;
    prepare_announced_ = prepare;
  }
  std::optional<WorkError> Start(const Gid& gid, const adapters::StartOptions& options) override {
    const auto* announced = std::exchange(announced_, nullptr);
    if (loan_ == nullptr && FitsReplica(options) && StartOnReplica(gid, options)) {
      return std::nullopt;
    }
    if (announced != nullptr) current_->Announce(*announced, prepare_announced_);
    return current_->Start(gid, options);
  }
  std::variant<adapters::ResultSet, WorkError> Execute(
      const std::string& sql, const std::vector<adapters::Value>& parameters,
      bool keep_on_error) override {
    return current_->Execute(sql, parameters, keep_on_error);
  }
  Result<adapters::StatementResult> ExecuteStreamed(const adapters::Statement& statement,
                                                    adapters::RowSink& sink) override {
    return current_->ExecuteStreamed(statement, sink);
  }
  adapters::PrepareAnswer Prepare() override {
    adapters::PrepareAnswer answer = current_->Prepare();
    LeaveReplica();  // Nothing stays prepared there.
    return answer;
  }
  bool Rollback() override {
    const bool kept = current_->Rollback();
    LeaveReplica();
    return kept;
  }
  // Callers look the ID up among the primary's sessions.
  std::string SessionId() const override { return loan_ == nullptr ? primary_->SessionId() : ""; }
  void Cancel() override {
    MutexLock lock(mutex_);
    current_->Cancel();
  }
  bool AttachedWhenPrepared() const override { return primary_->AttachedWhenPrepared(); }
  adapters::FinishAnswer FinishPrepared(adapters::Decision decision,
                                        const adapters::Evidence& evidence,
                                        adapters::JournalState journal) override {
    return primary_->FinishPrepared(decision, evidence, journal);
  }

 private:
  // False: nothing was done. Nothing is announced to a replica, so no work is ever done twice.
  bool StartOnReplica(const Gid& gid, const adapters::StartOptions& options) {
    std::unique_ptr<ReplicaSet::Loan> loan = replicas_.Borrow();
    if (loan == nullptr) return false;
    std::unique_ptr<WorkSession>& session = kept_[loan->index()];
    // An idle connection may have been closed unnoticed, so retry once on a new one.
    for (bool is_new = session == nullptr;; is_new = true) {
      if (is_new) {
        auto opened = loan->replica().OpenReadSession();
        if (const auto* error = std::get_if<WorkError>(&opened)) {
          loan->Refused(*error);
          return false;
        }
        session = std::get<std::unique_ptr<WorkSession>>(std::move(opened));
      }
      const std::optional<WorkError> error = session->Start(gid, options);
      if (!error.has_value()) break;
      if (!error->session_lost) return false;
      session.reset();
      if (is_new) {
        loan->Refused(*error);
        return false;
      }
    }
    loan_ = std::move(loan);
    Use(*session);
    return true;
  }
  void LeaveReplica() {
    if (loan_ == nullptr) return;
    Use(*primary_);
    loan_.reset();
  }
  void Use(WorkSession& session) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    current_ = &session;
  }

  const std::unique_ptr<WorkSession> primary_;
  ReplicaSet& replicas_;
  std::vector<std::unique_ptr<WorkSession>> kept_;  // By replica; null: not connected.
  std::unique_ptr<ReplicaSet::Loan> loan_;          // While the branch is on a replica.
  const std::vector<adapters::Statement>* announced_ = nullptr;  // Until Start.
  bool prepare_announced_ = false;
  Mutex mutex_;
  // Written only by the session's thread, under the mutex. Other threads use it only to cancel.
  WorkSession* current_ = primary_.get();
};

class LentSnapshot final : public adapters::Snapshot {
 public:
  LentSnapshot(std::unique_ptr<ReplicaSet::Loan> loan, std::unique_ptr<Snapshot> snapshot)
      : loan_(std::move(loan)), snapshot_(std::move(snapshot)) {}

  std::variant<adapters::ResultSet, WorkError> Read(const std::string& sql) override {
    return snapshot_->Read(sql);
  }
  void Cancel() override { snapshot_->Cancel(); }

 private:
  const std::unique_ptr<ReplicaSet::Loan> loan_;
  const std::unique_ptr<Snapshot> snapshot_;
};

class RoutingManager final : public adapters::ResourceManager {
 public:
  RoutingManager(std::unique_ptr<ResourceManager> primary, std::unique_ptr<ReplicaSet> replicas)
      : primary_(std::move(primary)), replicas_(std::move(replicas)) {}

  std::variant<std::unique_ptr<WorkSession>, WorkError> OpenWorkSession() override {
    auto opened = primary_->OpenWorkSession();
    auto* session = std::get_if<std::unique_ptr<WorkSession>>(&opened);
    if (session == nullptr) return opened;
    return std::make_unique<RoutedWorkSession>(std::move(*session), *replicas_);
  }
  std::variant<std::unique_ptr<adapters::Snapshot>, WorkError> TakeSnapshot(
      std::chrono::milliseconds limit, bool of_primary) override {
    if (auto loan = of_primary ? nullptr : replicas_->Borrow()) {
      auto taken = loan->replica().TakeSnapshot(limit);
      if (auto* snapshot = std::get_if<std::unique_ptr<adapters::Snapshot>>(&taken)) {
        return std::make_unique<LentSnapshot>(std::move(loan), std::move(*snapshot));
      }
      // Not counted as a replica failure: the caller's timeout may have been too short.
    }
    return primary_->TakeSnapshot(limit, of_primary);
  }
  Result<adapters::Examination> Examine() override {
    Result<adapters::Examination> examined = primary_->Examine();
    if (!examined.ok()) return examined;
    for (adapters::Finding& finding : replicas_->Findings()) {
      examined->report.findings.push_back(std::move(finding));
    }
    return examined;
  }

  std::variant<std::unique_ptr<adapters::FinishSession>, WorkError> OpenFinishSession() override {
    return primary_->OpenFinishSession();
  }
  Result<std::string> Identity() override { return primary_->Identity(); }
  Result<adapters::ProbeReport> Probe() override { return primary_->Probe(); }
  Result<std::vector<branch::Inspection>> Inspect(
      const adapters::InspectRequest& request) override {
    return primary_->Inspect(request);
  }
  Result<std::string> Position(std::chrono::milliseconds limit) override {
    return primary_->Position(limit);
  }
  Result<checkup::Check> MakeTables() override { return primary_->MakeTables(); }
  Result<std::unique_ptr<adapters::OrderGuard>> OpenOrderGuard() override {
    return primary_->OpenOrderGuard();
  }
  Result<std::unique_ptr<adapters::SqlSession>> OpenSqlSession() override {
    return primary_->OpenSqlSession();
  }

 private:
  const std::unique_ptr<ResourceManager> primary_;
  const std::unique_ptr<ReplicaSet> replicas_;
};

}  // namespace

std::unique_ptr<adapters::ResourceManager> WithReplicas(
    std::unique_ptr<adapters::ResourceManager> primary, std::unique_ptr<ReplicaSet> replicas) {
  return std::make_unique<RoutingManager>(std::move(primary), std::move(replicas));
}

}  // namespace assent::agent
