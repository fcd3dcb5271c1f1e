// Client::Agents: agents whose addresses come from the coordinators.
#include "assent/v1/admin_service.grpc.pb.h"
#include "client/internal/transport/agent_directory.h"
#include "tests/client/fake_session.h"
#include "tests/client/fixture.h"

namespace assent::client {
namespace {

class FakeAgentList final : public v1::AdminService::Service {
 public:
  void Set(const std::vector<std::string>& addresses, uint32_t agents = 1) {
    MutexLock lock(mutex_);
    resource_.set_name("orders_pg");
    resource_.set_agents(agents);
    *resource_.mutable_agent_addresses() = {addresses.begin(), addresses.end()};
  }
  int lookups() const { return lookups_; }

  grpc::Status GetStatus(grpc::ServerContext*, const v1::GetStatusRequest*,
                         v1::GetStatusReply* reply) override {
    ++lookups_;
    MutexLock lock(mutex_);
    reply->set_leader(true);
    *reply->add_resources() = resource_;
    return grpc::Status::OK;
  }

 private:
  std::atomic<int> lookups_ = 0;
  Mutex mutex_;
  v1::ResourceStatus resource_ GUARDED_BY(mutex_);
};

class LearnedAgentsTest : public ClientTest {
 protected:
  LearnedAgentsTest() { list_.Set({agent_server_.endpoint()}); }
  Status TryOpen() { return Begin().Open(learned_, "orders_pg").status(); }

  FakeAgentList list_;
  FakeServer list_server_{&list_};
  FakeAgent other_;
  FakeServer other_server_{&other_};
  Agent learned_ = Connect({list_server_.endpoint()}).Agents().value();
};

TEST_F(LearnedAgentsTest, OneLookupServesEveryKindOfFirstCall) {
  EXPECT_EQ(list_.lookups(), 0);
  EXPECT_TRUE(Begin().OpenAll({{learned_, "orders_pg", {}}}).ok());
  clock_->Advance(std::chrono::hours(1));
  EXPECT_TRUE(TryOpen().ok());
  FakeSession session{71};
  EXPECT_TRUE(Begin().Enlist(learned_, "orders_pg", session.Blocking()).ok());
  EXPECT_EQ(list_.lookups(), 1);
}

TEST_F(LearnedAgentsTest, AReplacementIsFoundWithinTheCall) {
  ASSERT_TRUE(TryOpen().ok());
  fake_agent_.script.Always("Open", Step::kStandby);
  list_.Set({other_server_.endpoint(), agent_server_.endpoint()});
  EXPECT_TRUE(TryOpen().ok());
  EXPECT_EQ(other_.opened(), 1u);
  EXPECT_EQ(list_.lookups(), 2);
}

TEST_F(LearnedAgentsTest, APermanentRefusalAlsoCausesALookup) {
  ASSERT_TRUE(TryOpen().ok());
  fake_agent_.script.Always("Open", Step::kUnfit);
  list_.Set({other_server_.endpoint()});
  clock_->Advance(internal::AgentDirectory::kLookupInterval);
  EXPECT_TRUE(Begin().OpenAll({{learned_, "orders_pg", {}}}).ok());
  EXPECT_EQ(other_.opened(), 1u);
}

TEST_F(LearnedAgentsTest, DisconnectedAgentsAreRetryableAndLookupsAreLimited) {
  list_.Set({}, 0);
  Transaction transaction = Begin();
  const auto branch = transaction.Open(learned_, "orders_pg");
  ASSERT_EQ(branch.status().code(), Code::kUnavailable);
  EXPECT_TRUE(branch.error().retryable());
  EXPECT_THAT(list_.lookups(), testing::AllOf(testing::Ge(2), testing::Le(5)));
  list_.Set({agent_server_.endpoint()});
  EXPECT_TRUE(transaction.Open(learned_, "orders_pg").ok());
}

TEST_F(LearnedAgentsTest, MissingAddressesAndUnknownResourcesAreNotRetried) {
  list_.Set({});
  const Status unlisted = TryOpen();
  EXPECT_EQ(unlisted.code(), Code::kInvalidArgument);
  EXPECT_THAT(unlisted.message(), testing::HasSubstr("Agent::Connect"));
  EXPECT_EQ(Begin().Open(learned_, "typo").status().code(), Code::kNotFound);
  EXPECT_EQ(Begin().OpenAll({{learned_, "typo", {}}}).status().code(), Code::kNotFound);
  EXPECT_TRUE(clock_->sleeps().empty());
}

TEST_F(LearnedAgentsTest, AFailedLookupKeepsTheKnownAgents) {
  ASSERT_TRUE(TryOpen().ok());
  list_server_.Stop();
  fake_agent_.script.Always("Open", Step::kBusy);
  EXPECT_EQ(TryOpen().code(), Code::kResourceExhausted);
  fake_agent_.script.Always("Open", Step::kServe);
  EXPECT_TRUE(TryOpen().ok());
}

}  // namespace
}  // namespace assent::client
