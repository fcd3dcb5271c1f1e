#include "coordinator/core/parallel_commit.h"

#include <gtest/gtest.h>

namespace assent::coordinator::parallel_test {
namespace {

template <typename... Expected>
bool Are(const std::vector<Action>& actions) {
  [[maybe_unused]] size_t next = 0;
  return actions.size() == sizeof...(Expected) &&
         (std::holds_alternative<Expected>(actions[next++]) && ...);
}

class ParallelCore : public testing::Test {
 protected:
  ParallelCore() {
    core_.Step(RegisterAtBegin{{{"pg", {}, 5}, {"my", {}, 5}}});
    EXPECT_TRUE((Are<SendPrepare, SendPrepare, ProposeBegin>(core_.Step(CommitAsked{}))));
  }
  Gid GidOf(size_t branch) const { return core_.branches()[branch].gid; }
  VoteReceived VoteOf(size_t branch, Vote vote = Vote::kYes) const {
    return {.gid = GidOf(branch), .agent_incarnation = 5, .vote = vote};
  }

  ParallelCommit core_{{"bank", 7, 0, 2, 1}, ""};
};

TEST_F(ParallelCore, AnAnnouncedCommitSurvivesEveryLaterEvent) {
  core_.Step(VoteOf(0));
  EXPECT_TRUE(Are<>(core_.Step(VoteOf(1))));
  EXPECT_TRUE((Are<AnnounceCommit, ProposeCommit>(core_.Step(BeginApplied{true}))));
  for (const Event& event :
       std::vector<Event>{RollbackAsked{}, PrepareTimedOut{}, ProposalRefused{}, LaterTermApplied{},
                          BranchLost{GidOf(0), {}}, VoteOf(1, Vote::kNo)}) {
    EXPECT_TRUE(Are<>(core_.Step(event))) << event.index();
  }
  EXPECT_TRUE((Are<AnnounceCommit, ProposeCommit>(core_.Step(AskAgain{}))));
  EXPECT_EQ(std::get<Settle>(core_.Step(DecisionApplied{true}).at(0)).outcome, Outcome::kCommitted);
}

TEST_F(ParallelCore, AReaderDelaysTheReplyUntilTheDecisionIsLogged) {
  core_.Step(BeginApplied{true});
  core_.Step(VoteOf(0, Vote::kReadOnly));
  EXPECT_TRUE(Are<ProposeCommit>(core_.Step(VoteOf(1))));
}

TEST_F(ParallelCore, AnAbortIsLoggedFirstAndKeepsItsCause) {
  EXPECT_TRUE(Are<>(core_.Step(PrepareTimedOut{})));
  EXPECT_TRUE(Are<ProposeAbort>(core_.Step(BeginApplied{true})));
  EXPECT_TRUE((Are<SendAbort, SendAbort, Settle>(core_.Step(DecisionApplied{false}))));
  EXPECT_EQ(core_.abort().value_or(AbortReason{}).cause, AbortCause::kPrepareTimeout);
}

TEST_F(ParallelCore, ALaterLeaderWaitsForEveryVote) {
  ParallelCommit resumed(
      QuorumBegin{core_.gtrid(), {{GidOf(0).bqual, "a", 5}, {GidOf(1).bqual, "b", 5}}, ""});
  for (const Event& event : std::vector<Event>{VoteOf(0), RollbackAsked{}, PrepareTimedOut{},
                                               HolderRestarted{GidOf(1), {}}}) {
    EXPECT_TRUE(Are<>(resumed.Step(event))) << event.index();
  }
  EXPECT_TRUE(Are<SendPrepare>(resumed.Step(AskAgain{})));
  EXPECT_TRUE(Are<ProposeCommit>(resumed.Step(VoteOf(1))));
}

}  // namespace
}  // namespace assent::coordinator::parallel_test
