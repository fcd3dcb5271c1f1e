// Adapters that pass every call to another, as the bases of those that change a few calls.
#pragma once

#include <memory>
#include <utility>

#include "adapters/resource_manager.h"

namespace assent::outbox {

// Announce and ExecuteStreamed keep their defaults, which need only the other calls.
class ForwardingSession : public adapters::WorkSession {
 public:
  explicit ForwardingSession(std::unique_ptr<WorkSession> inner) : inner_(std::move(inner)) {}

  bool Rollback() override { return inner_->Rollback(); }
  std::string SessionId() const override { return inner_->SessionId(); }
  void Cancel() override { inner_->Cancel(); }
  bool AttachedWhenPrepared() const override { return inner_->AttachedWhenPrepared(); }
  adapters::FinishAnswer FinishPrepared(adapters::Decision decision,
                                        const adapters::Evidence& evidence,
                                        adapters::JournalState journal) override {
    return inner_->FinishPrepared(decision, evidence, journal);
  }

 protected:
  WorkSession& inner() { return *inner_; }
  // Rolls the branch back, and votes no.
  adapters::PrepareAnswer Refuse(adapters::WorkError error) {
    error.session_lost = error.session_lost || !inner_->Rollback();
    return {.vote = adapters::Vote::kNo, .evidence = {}, .error = std::move(error)};
  }

 private:
  const std::unique_ptr<WorkSession> inner_;
};

class ForwardingManager : public adapters::ResourceManager {
 public:
  explicit ForwardingManager(std::unique_ptr<ResourceManager> inner) : inner_(std::move(inner)) {}

  std::variant<std::unique_ptr<adapters::FinishSession>, adapters::WorkError> OpenFinishSession()
      override {
    return inner_->OpenFinishSession();
  }
  Result<std::string> Identity() override { return inner_->Identity(); }
  Result<std::vector<branch::Inspection>> Inspect(
      const adapters::InspectRequest& request) override {
    return inner_->Inspect(request);
  }
  Result<std::string> Position(std::chrono::milliseconds limit) override {
    return inner_->Position(limit);
  }
  std::variant<std::unique_ptr<adapters::Snapshot>, adapters::WorkError> TakeSnapshot(
      std::chrono::milliseconds limit, bool of_primary) override {
    return inner_->TakeSnapshot(limit, of_primary);
  }
  Result<adapters::Examination> Examine() override { return inner_->Examine(); }
  Result<checkup::Check> MakeTables() override { return inner_->MakeTables(); }
  Result<std::unique_ptr<adapters::OrderGuard>> OpenOrderGuard() override {
    return inner_->OpenOrderGuard();
  }
  Result<std::unique_ptr<adapters::SqlSession>> OpenSqlSession() override {
    return inner_->OpenSqlSession();
  }

 protected:
  ResourceManager& inner() { return *inner_; }

 private:
  const std::unique_ptr<ResourceManager> inner_;
};

}  // namespace assent::outbox
