#include "coordinator/core/commit/stage_recovery.h"

#include <gtest/gtest.h>

namespace assent::coordinator::stage_test {
namespace {

template <typename... Expected>
bool Are(const std::vector<Action>& actions) {
  [[maybe_unused]] size_t next = 0;
  return actions.size() == sizeof...(Expected) &&
         (std::holds_alternative<Expected>(actions[next++]) && ...);
}

class StageRecoveryTest : public testing::Test {
 protected:
  static QuorumVoter VoterOf(uint32_t branch) {
    return {{.mode = Mode::kParallel, .resource = "db", .branch = branch, .attempt = 1}, "a", 5};
  }
  Gid GidOf(size_t branch) const { return core_.branches()[branch].gid; }
  VoteReceived VoteOf(size_t branch, Vote vote = Vote::kYes) const {
    return {.gid = GidOf(branch), .agent_incarnation = 6, .vote = vote};
  }

  StageRecovery core_{QuorumBegin{{"bank", 7, 0, 2, 1}, {VoterOf(0), VoterOf(1)}, ""}};
};

TEST_F(StageRecoveryTest, WaitsForEveryVote) {
  for (const Event& event :
       std::vector<Event>{VoteOf(0), RollbackAsked{}, PrepareTimedOut{}, LaterTermApplied{},
                          BranchLost{GidOf(0), {}}, HolderRestarted{GidOf(1), {}}}) {
    EXPECT_TRUE(Are<>(core_.Step(event))) << event.index();
  }
  EXPECT_TRUE(Are<SendPrepare>(core_.Step(AskAgain{})));
  EXPECT_TRUE(Are<ProposeCommit>(core_.Step(VoteOf(1))));
  EXPECT_EQ(std::get<Settle>(core_.Step(DecisionApplied{true}).at(0)).outcome, Outcome::kCommitted);
}

TEST_F(StageRecoveryTest, LogsAnAbortBeforeItRevealsIt) {
  EXPECT_TRUE(Are<ProposeAbort>(core_.Step(VoteOf(0, Vote::kNo))));
  for (const Event& event :
       std::vector<Event>{VoteOf(0), VoteOf(1), AskAgain{}, ProposalRefused{}}) {
    EXPECT_TRUE(Are<>(core_.Step(event))) << event.index();
  }
  EXPECT_TRUE(Are<ProposeAbort>(core_.Step(AskAgain{})));
  EXPECT_TRUE((Are<SendAbort, SendAbort, Settle>(core_.Step(DecisionApplied{false}))));
}

}  // namespace
}  // namespace assent::coordinator::stage_test
