#include "coordinator/core/commit/one_phase.h"

#include <gtest/gtest.h>

#include "coordinator/core/commit/inquiry.h"

namespace assent::coordinator::one_phase_test {
namespace {

Gtrid Numbered(uint64_t seq) { return {"bank", 7, 0, 2, seq}; }

class OnePhaseCore : public testing::Test {
 protected:
  OnePhaseCore() {
    const AppHeld own{.finisher = Finisher::kApp};
    core_.Step(RegisterAtBegin{{{"pg", own}, {"my", own}}});
    tickets_ = {{.gid = core_.branches()[0].gid, .evidence = "xid=9"},
                {.gid = core_.branches()[1].gid, .read_only = true}};
  }

  bool Grants(const std::vector<Ticket>& tickets) {
    EXPECT_TRUE(core_.Step(LocalCommitWanted{tickets}).empty());
    return core_.granted() != nullptr;
  }

  OnePhase core_{Numbered(1)};
  std::vector<Ticket> tickets_;
};

TEST_F(OnePhaseCore, OnlyTheDatabaseEndsAGrantedTransaction) {
  ASSERT_TRUE(Grants(tickets_));
  for (const Event& event :
       std::vector<Event>{RollbackAsked{}, DeadlinePassed{}, ClientGone{}, DeadlockFound{},
                          JoinFailed{}, LaterTermApplied{}, ProposalRefused{},
                          CommitAsked{tickets_}, BranchLost{tickets_[0].gid, {}}}) {
    EXPECT_TRUE(core_.Step(event).empty()) << event.index();
  }
  const auto actions = core_.Step(LocalCommitEnded{Outcome::kCommitted});
  ASSERT_EQ(actions.size(), 1u);
  EXPECT_EQ(std::get<Settle>(actions[0]).outcome, Outcome::kCommitted);
  EXPECT_TRUE(core_.Step(LocalCommitEnded{Outcome::kAborted}).empty());
}

TEST_F(OnePhaseCore, ARefusalIsPermanentAndTwoPhasesFollow) {
  EXPECT_FALSE(Grants({tickets_[0]}));
  EXPECT_FALSE(Grants(tickets_));
  EXPECT_TRUE(core_.Step(LocalCommitEnded{Outcome::kCommitted}).empty());
  EXPECT_TRUE(std::holds_alternative<ProposeCommit>(core_.Step(CommitAsked{tickets_}).at(0)));
}

TEST_F(OnePhaseCore, RefusesTwoWriters) {
  tickets_[1] = {.gid = tickets_[1].gid, .evidence = "id=1"};
  EXPECT_FALSE(Grants(tickets_));
}

TEST_F(OnePhaseCore, RefusesAfterALockRequest) {
  core_.Step(OnePhaseRuledOut{});
  EXPECT_FALSE(Grants(tickets_));
}

TEST(OnePhaseOutcomes, OnlyAnnouncedOddGtridsAreNotPresumedAborted) {
  DecisionTable table({.outcome_retention_ticks = 1});
  table.Apply(1, GroupStart{"bank", "uuid", 0, 7, kRecordSet});
  table.Apply(2, OnePhaseFrom{60});
  OnePhaseEnds ends;
  ends.Set({2, 63}, /*committed=*/true);
  ends.Set({2, 65}, /*committed=*/false);
  ends.Set({2, 65}, /*committed=*/true);
  table.Apply(3, ends);
  const NodeView later{.leader = true, .term = 3, .own_entry_applied = true};
  const auto answer = [&](uint64_t seq) {
    return AnswerClient(Numbered(seq), later, Live::kNone, table);
  };
  for (const uint64_t seq : {59, 62, 65}) EXPECT_EQ(answer(seq), ClientAnswer::kAborted) << seq;
  EXPECT_EQ(answer(61), ClientAnswer::kUnknown);
  EXPECT_EQ(answer(63), ClientAnswer::kCommitted);
  EXPECT_EQ(
      AnswerAgent({Numbered(63), {.resource = "pg", .attempt = 1}}, later, Live::kNone, table),
      AgentAnswer::kAbort);

  table.Apply(3, Tick{});
  table.Apply(3, Tick{});
  for (const uint64_t seq : {61, 63, 65}) EXPECT_EQ(answer(seq), ClientAnswer::kExpired) << seq;
  EXPECT_EQ(answer(67), ClientAnswer::kUnknown);
  EXPECT_EQ(table.state().one_phase.ends.words.size(), 1u);
}

TEST(OnePhaseOutcomes, TheOldestExpireAtTheLimit) {
  OnePhaseEnds ends;
  for (uint64_t word = 0; word <= OnePhaseOutcomes::kWordsMax; ++word)
    ends.Set({2, word * 64 + 1}, /*committed=*/true);
  OnePhaseOutcomes outcomes;
  outcomes.Add(ends);
  EXPECT_EQ(outcomes.Of({2, 1}), Outcome::kExpired);
  EXPECT_EQ(outcomes.Of({2, 65}), Outcome::kCommitted);
}

}  // namespace
}  // namespace assent::coordinator::one_phase_test
