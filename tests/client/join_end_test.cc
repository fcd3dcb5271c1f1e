// How joins start and end when calls fail or the coordinator is old.
#include <stdexcept>

#include "tests/client/fixture.h"

namespace assent::client {
namespace {

using testing::HasSubstr;

class JoinEndTest : public ClientTest {
 protected:
  JoinResult JoinAndExecute(const JoinOptions& options = {}) {
    return client_.RunJoin(root_.context(), options, [&](Transaction& joined) {
      EXPECT_TRUE(Open(joined).Execute("one").ok());
      return std::string("done");
    });
  }

  Transaction root_ = Begin();
};

TEST_F(JoinEndTest, LostRepliesAreRetriedWithTheSameId) {
  coordinator_.joins.Then("StartJoin", {Step::kLoseReply});
  coordinator_.joins.Then("FinishJoin", {Step::kLoseReply});
  EXPECT_EQ(JoinAndExecute().result, "done");
  const auto calls = coordinator_.joins.calls();
  ASSERT_EQ(calls.size(), 4u);
  EXPECT_THAT(calls, testing::Each(testing::EndsWith(calls[0].substr(calls[0].find(' ')))));
}

TEST_F(JoinEndTest, NoWorkRunsBeforeTheJoinHasStarted) {
  coordinator_.joins.Always("StartJoin", Step::kRefuse);
  EXPECT_EQ(JoinAndExecute().status.code(), Code::kUnavailable);
  EXPECT_FALSE(client_.Join(root_.context()).Open(agent_, "orders_pg").ok());
  EXPECT_EQ(fake_agent_.opened(), 0u);
}

TEST_F(JoinEndTest, WaitForAKeyDoesNotShortenTheLastCall) {
  coordinator_.joins.Always("StartJoin", Step::kKeyInUse);
  const milliseconds retry_for(1000);
  const auto waited = TimeOn(*clock_, [&] {
    EXPECT_EQ(JoinAndExecute({.key = "k", .retry_for = retry_for}).status.code(),
              Code::kAlreadyExists);
  });
  EXPECT_GT(coordinator_.joins.Count("StartJoin"), 1u);
  EXPECT_LE(waited, retry_for);
  EXPECT_EQ(clock_->last_timeout(), retry_for);
}

TEST_F(JoinEndTest, UnconfirmedFinishIsAbortedOnlyIfRollbackIsConfirmed) {
  coordinator_.joins.Always("FinishJoin", Step::kLoseReply);
  coordinator_.script.Always("Rollback", Step::kRefuse);
  EXPECT_EQ(JoinAndExecute({.retry_for = milliseconds(50)}).status.code(), Code::kUnknown);
  coordinator_.script.Always("Rollback", Step::kServe);
  EXPECT_EQ(JoinAndExecute({.retry_for = milliseconds(50)}).status.code(), Code::kAborted);
}

TEST_F(JoinEndTest, OldLeaderServesOnlyJoinsWithoutAKey) {
  coordinator_.knows_joins = false;
  EXPECT_EQ(JoinAndExecute({.key = "k"}).status.code(), Code::kUnimplemented);
  EXPECT_TRUE(JoinAndExecute().ok());
  EXPECT_EQ(fake_agent_.opened(), 1u);
}

TEST_F(JoinEndTest, OldFollowerDoesNotDisableTracking) {
  FakeCoordinator follower;
  follower.knows_joins = false;
  follower.script.leader = coordinator_server_.endpoint();
  follower.script.Always("Get", Step::kNotLeader);
  FakeServer server(&follower);
  client_ = Connect({server.endpoint()});
  EXPECT_TRUE(JoinAndExecute({.key = "k"}).ok());
  EXPECT_EQ(coordinator_.joins.Count("FinishJoin"), 1u);
}

TEST_F(JoinEndTest, BinaryKeyIsRefused) {
  EXPECT_THAT(JoinAndExecute({.key = "\xff"}).status.message(), HasSubstr("must be UTF-8"));
}

TEST_F(JoinEndTest, DestructionWithoutFinishAborts) {
  EXPECT_TRUE(client_.StartJoin(root_.context()).ok());
  EXPECT_TRUE(root_.Commit().aborted());
}

TEST_F(JoinEndTest, WorkAfterFinishIsRefused) {
  JoinedWork join = client_.StartJoin(root_.context()).value();
  Branch branch = Open(join.transaction());
  EXPECT_TRUE(join.Finish().ok());
  EXPECT_EQ(branch.Execute("late").status().code(), Code::kFailedPrecondition);
  EXPECT_TRUE(fake_agent_.ran().empty());
}

TEST_F(JoinEndTest, OpenEndedJoinFinishesWithItsLastHandle) {
  {
    Branch branch = client_.Join(root_.context()).Open(agent_, "orders_pg").value();
    EXPECT_TRUE(branch.Execute("one").ok());
    EXPECT_EQ(coordinator_.joins.Count("FinishJoin"), 0u);
  }
  EXPECT_EQ(coordinator_.joins.Count("FinishJoin"), 1u);
  EXPECT_TRUE(root_.Commit().committed());
}

TEST_F(JoinEndTest, ExceptionFailsAnOpenEndedJoin) {
  const auto serve = [&] {
    Transaction joined = client_.Join(root_.context());
    EXPECT_TRUE(Open(joined).Execute("debit").ok());
    throw std::runtime_error("before the credit");
  };
  EXPECT_THROW(serve(), std::runtime_error);
  EXPECT_TRUE(root_.Commit().aborted());
}

}  // namespace
}  // namespace assent::client
