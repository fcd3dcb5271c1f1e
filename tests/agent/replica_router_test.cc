// Where the router sends each call, on servers that only record calls.
// tests/system/databases/replicas_test.cc has real ones.
#include "participant-agent/server/database/replica_router.h"

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <string>
#include <thread>
#include <utility>

#include "tests/support/wait.h"

namespace assent::agent {
namespace {

using adapters::WorkError;
using adapters::WorkSession;
using OpenedWork = std::variant<std::unique_ptr<WorkSession>, WorkError>;

struct NotedServer {
  std::string name;
  int opened = 0, started = 0, announced = 0;
  int restarts = 0;  // Each ends its sessions.
  bool full = false;
  std::atomic<int> cancelled = 0;
  std::atomic<bool> hangs = false;
};

class NotingSession final : public WorkSession {
 public:
  explicit NotingSession(NotedServer& server) : server_(server), restarts_(server.restarts) {}
  static OpenedWork Open(NotedServer& server) {
    ++server.opened;
    if (server.full) return WorkError{.detail = "too many connections", .session_lost = true};
    return std::make_unique<NotingSession>(server);
  }

  void Announce(const std::vector<adapters::Statement>&, bool) override { ++server_.announced; }
  std::optional<WorkError> Start(const Gid&, const adapters::StartOptions&) override {
    if (restarts_ != server_.restarts) return WorkError{.session_lost = true};
    ++server_.started;
    return std::nullopt;
  }
  std::variant<adapters::ResultSet, WorkError> Execute(const std::string&,
                                                       const std::vector<adapters::Value>&,
                                                       bool) override {
    return adapters::ResultSet{};
  }
  adapters::PrepareAnswer Prepare() override { return {.vote = adapters::Vote::kReadOnly}; }
  bool Rollback() override { return true; }
  std::string SessionId() const override { return server_.name; }
  void Cancel() override { ++server_.cancelled; }
  bool AttachedWhenPrepared() const override { return false; }
  adapters::FinishAnswer FinishPrepared(adapters::Decision, const adapters::Evidence&,
                                        adapters::JournalState) override {
    return {};
  }

 private:
  NotedServer& server_;
  const int restarts_;
};

class NotingPrimary final : public adapters::ResourceManager {
 public:
  explicit NotingPrimary(NotedServer& server) : server_(server) {}
  OpenedWork OpenWorkSession() override { return NotingSession::Open(server_); }
  std::variant<std::unique_ptr<adapters::FinishSession>, WorkError> OpenFinishSession() override {
    return WorkError{};
  }
  Result<std::string> Identity() override { return server_.name; }
  Result<adapters::ProbeReport> Probe() override { return adapters::ProbeReport{}; }

 private:
  NotedServer& server_;
};

// It has caught up with an idle primary.
class NotingReplica final : public adapters::Replica {
 public:
  using Place = std::variant<adapters::LogPosition, adapters::ReplicaProblem>;

  explicit NotingReplica(NotedServer& server) : server_(server) {}
  OpenedWork OpenReadSession() override { return NotingSession::Open(server_); }
  std::variant<std::unique_ptr<adapters::Snapshot>, WorkError> TakeSnapshot(
      std::chrono::milliseconds) override {
    return WorkError{};
  }
  Place Replayed() override {
    server_.hangs.wait(true);
    return adapters::LogPosition{};
  }
  Place Written() override { return adapters::LogPosition{}; }
  std::optional<adapters::ReplicaProblem> WhyNotReplica(const adapters::LogPosition&,
                                                        const adapters::LogPosition&) override {
    return std::nullopt;
  }
  void Disconnect() override {}
  bool Includes(const std::string&, const std::string&) const override { return true; }

 private:
  NotedServer& server_;
};

// Two replicas, of which the first never answers.
class ReplicaRouterTest : public testing::Test {
 protected:
  void SetUp() override {
    silent_.hangs = true;
    std::vector<NamedReplica> replicas;
    replicas.push_back({"silent:1", std::make_unique<NotingReplica>(silent_)});
    replicas.push_back({"replica:1", std::make_unique<NotingReplica>(replica_)});
    auto set = std::make_unique<ReplicaSet>("bank", std::move(replicas), std::chrono::minutes(10));
    set_ = set.get();
    manager_ = WithReplicas(std::make_unique<NotingPrimary>(primary_), std::move(set));
    session_ = std::get<std::unique_ptr<WorkSession>>(manager_->OpenWorkSession());
    ASSERT_TRUE(test_support::WaitUntil([this] { return set_->Borrow() != nullptr; }));
  }
  void TearDown() override {
    silent_.hangs = false;
    silent_.hangs.notify_all();
  }
  void Start(const adapters::StartOptions& options = {.read_only = true}) {
    session_->Announce(statements_, /*prepare=*/true);
    ASSERT_FALSE(session_->Start(Gid{}, options).has_value());
  }

  const std::vector<adapters::Statement> statements_;
  NotedServer primary_{.name = "primary"}, replica_{.name = "replica"}, silent_{.name = "silent"};
  ReplicaSet* set_ = nullptr;
  std::unique_ptr<adapters::ResourceManager> manager_;
  std::unique_ptr<WorkSession> session_;
};

TEST_F(ReplicaRouterTest, ABranchOnAReplicaIsCancelledThereAndHasNoPrimarySession) {
  Start();
  EXPECT_EQ(session_->SessionId(), "");
  std::thread([this] { session_->Cancel(); }).join();
  EXPECT_EQ(replica_.cancelled, 1);
  session_->Prepare();

  Start({});
  EXPECT_EQ(session_->SessionId(), "primary");
  std::thread([this] { session_->Cancel(); }).join();
  EXPECT_EQ(primary_.cancelled, 1);
  EXPECT_EQ(primary_.announced, 1);
  EXPECT_EQ(replica_.announced, 0);
  EXPECT_EQ(silent_.opened, 0);
}

TEST_F(ReplicaRouterTest, AConnectionIsReusedOrReplacedIfItDiedIdle) {
  for (int i = 0; i < 3; ++i) {
    if (i == 2) ++replica_.restarts;
    Start();
    EXPECT_TRUE(session_->Rollback());
  }
  EXPECT_EQ(replica_.started, 3);
  EXPECT_EQ(replica_.opened, 2);
}

TEST_F(ReplicaRouterTest, FallsBackToThePrimaryIfAReplicaHasNoSession) {
  replica_.full = true;
  Start();
  EXPECT_EQ(primary_.started, 1);
  EXPECT_EQ(session_->SessionId(), "primary");
  const std::vector<adapters::Finding> findings = set_->Findings();
  ASSERT_EQ(findings.size(), 2u);
  EXPECT_EQ(findings[0].name, "replica silent:1");
  EXPECT_EQ(findings[1].value, "not in use: too many connections");
}

}  // namespace
}  // namespace assent::agent
