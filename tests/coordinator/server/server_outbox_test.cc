// The coordinator's part in an outbox (docs/internals/outbox.md).
#include <gmock/gmock.h>

#include "base/mutant.h"
#include "tests/coordinator/server/driver_fixture.h"

namespace assent::coordinator {
namespace {

using link::SealState;
using testing::HasSubstr;

class OutboxTest : public DriverTest {
 protected:
  void Upgrade() {
    driver_->Post(MembersRead{.record_set = kRecordSet, .members = {}});
    Pump();
  }

  std::shared_ptr<FakeAgent> ConnectToOrders(const std::string& agent_id, bool outbox,
                                             bool current = true) {
    return Dial({.agent_id = agent_id,
                 .incarnation = agent_id.size(),
                 .resources = {{.name = "orders",
                                .kind = "postgresql",
                                .identity = "id",
                                .server = "test",
                                .outbox = outbox}},
                 .peer = "test",
                 .manages_outboxes = current});
  }
  link::SealAnswer AskSeals(FakeAgent& agent, std::vector<Gtrid> gtrids) {
    AgentInput input;
    input.seal_questions.push_back({"orders", std::move(gtrids)});
    Say(agent, input);
    return agent.told.seal_answers.back();
  }
  SealState StateOf(const Gtrid& gtrid) { return AskSeals(*pg_, {gtrid}).transactions.at(0).state; }
  std::string WhyUnready(FakeAgent& agent) { return AskSeals(agent, {}).unready.value(); }
  bool IsSealed() {
    return TryBeginWith({{"orders", EndedBy(Finisher::kApp)}})->branches.at(0).served.outbox;
  }

  // While one of two branches has committed.
  SealState StateOfHalfFinished(Pair* pair) {
    Boot();
    *pair = BeginPair();
    EXPECT_EQ(StateOf(pair->gtrid), SealState::kPending);
    EXPECT_EQ(CommitPair(*pair, /*for_applied=*/false)->outcome, Outcome::kCommitted);
    Report(*pg_, pair->pg);
    return StateOf(pair->gtrid);
  }
};

TEST_F(OutboxTest, MessagesAreReleasedByTheLastBranch) {
  Pair pair;
  EXPECT_EQ(StateOfHalfFinished(&pair), SealState::kPending);
  Report(*my_, pair.my);
  EXPECT_EQ(StateOf(pair.gtrid), SealState::kFinished);
  Pass(std::chrono::seconds(5));
  Restart();
  pg_ = Connect("agent-pg", {"pg"});
  EXPECT_EQ(StateOf(pair.gtrid), SealState::kFinished);
}

#if defined(ASSENT_FAILPOINTS)
TEST_F(OutboxTest, ReleaseAtTheDecisionIsCaught) {
  const ScopedMutant mutant(Mutant::kSealEndsAtDecision);
  Pair pair;
  EXPECT_EQ(StateOfHalfFinished(&pair), SealState::kFinished);
}
#endif

TEST_F(OutboxTest, NextLeaderHoldsTheMessagesOfAnUnfinishedCommit) {
  Pair pair;
  StateOfHalfFinished(&pair);
  Restart();
  pg_ = Connect("agent-pg", {"pg"});
  EXPECT_EQ(StateOf(pair.gtrid), SealState::kPending);
}

TEST_F(OutboxTest, HeuristicAbortedAndForeignTransactionsNeedAnOperator) {
  Pair pair;
  StateOfHalfFinished(&pair);
  Report(*my_, pair.my, BranchState::kHeuristicRollback);
  EXPECT_EQ(StateOf(pair.gtrid), SealState::kInDoubt);

  Gtrid other = Begin();
  Rollback(other);
  EXPECT_EQ(StateOf(other), SealState::kInDoubt);
  ++other.incarnation;
  EXPECT_EQ(StateOf(other), SealState::kInDoubt);
  other.cluster = "elsewhere";
  EXPECT_EQ(StateOf(other), SealState::kInDoubt);
}

TEST_F(OutboxTest, PublishingWaitsForEveryAgentAndForUnsealedBranches) {
  Boot();
  auto second = ConnectToOrders("second", /*outbox=*/false);
  const Gtrid unsealed = BeginWith({{"orders", EndedBy(Finisher::kApp)}}).at(0).gtrid;
  auto first = ConnectToOrders("first", /*outbox=*/true);
  EXPECT_THAT(second->told.probes, testing::Contains("orders"));
  EXPECT_THAT(WhyUnready(*first), HasSubstr("every coordinator must be upgraded"));
  Upgrade();
  Pass(std::chrono::seconds(2));
  EXPECT_THAT(WhyUnready(*first), HasSubstr("agent second has not found it"));

  Disconnect(*second);
  second = ConnectToOrders("second", /*outbox=*/true);
  EXPECT_THAT(WhyUnready(*first), HasSubstr(ToString(unsealed)));
  EXPECT_TRUE(IsSealed());  // This transaction stays open.
  Rollback(unsealed);
  EXPECT_EQ(WhyUnready(*first), "");
}

TEST_F(OutboxTest, OlderAgentGetsNoBranchEvenFromALaterLeader) {
  Boot();
  Upgrade();
  auto older = ConnectToOrders("released", /*outbox=*/false, /*current=*/false);
  EXPECT_FALSE(IsSealed());
  auto current = ConnectToOrders("new", /*outbox=*/true);
  EXPECT_TRUE(IsSealed());
  EXPECT_TRUE(TryOpen(*current, Begin(), "orders", 1).gid.has_value());
  Pass(std::chrono::seconds(2));
  Restart();
  older = ConnectToOrders("released", /*outbox=*/false, /*current=*/false);
  EXPECT_THAT(TryOpen(*older, Begin(), "orders", 2).refusal.status.message(),
              HasSubstr("agent released is too old"));
}

TEST_F(OutboxTest, CommandWaitsForASlowAgentButNotForAClosedLink) {
  Boot();
  Upgrade();
  auto agent = ConnectToOrders("slow", /*outbox=*/false);
  Pending<OutboxAnswer> pending;
  driver_->Post(ManageOutboxCall{
      .resource = "orders", .request = "r", .description = "install", .reply = pending.reply()});
  for (int second = 0; second < 30; ++second) {
    Say(*agent, {});
    Pass(std::chrono::seconds(1));
  }
  EXPECT_EQ(agent->told.outbox_commands.size(), 1u);
  EXPECT_FALSE(pending.answered());
  Disconnect(*agent);
  Pump();
  EXPECT_TRUE(pending.refused());
}

}  // namespace
}  // namespace assent::coordinator
