// The facts that the driver gives to the health model.
#include <gmock/gmock.h>

#include "tests/coordinator/server/driver_fixture.h"

namespace assent::coordinator {
namespace {

class HealthFacts : public DriverTest {
 protected:
  HealthFacts() {
    limits_.wall_ms = [this] { return wall_ms_; };
  }

  void Upgrade() {
    driver_->Post(MembersRead{.record_set = kRecordSet, .members = {1}});
    Pump();
  }
  ResourceStatusView First() { return GetStatus().resources.at(0); }

  uint64_t wall_ms_ = 1'000'000;
};

TEST_F(HealthFacts, TheAgeOfADecisionSurvivesARestart) {
  Boot();
  Upgrade();
  CommitPair(BeginPair());
  wall_ms_ += 25'000;
  Restart();
  EXPECT_EQ(First().oldest_pending, std::chrono::seconds(25));
  EXPECT_THAT(First().absent_agents, testing::SizeIs(1));
  int resources = 0;
  driver_->metrics().in_doubt_since.ForEach([&](const std::string&, int64_t since) {
    EXPECT_EQ(clock_.now.time_since_epoch() - Duration(since), std::chrono::seconds(25));
    ++resources;
  });
  EXPECT_EQ(resources, 2);
  wall_ms_ = 1;  // The clock was set back.
  Restart();
  EXPECT_EQ(First().oldest_pending, Duration::zero());
}

TEST_F(HealthFacts, DecisionsHaveNoTimeUntilEveryMemberReadsIt) {
  Boot();
  CommitPair(BeginPair());
  wall_ms_ += 25'000;
  Restart();
  EXPECT_EQ(First().pending_branches, 1u);
  EXPECT_EQ(First().oldest_pending, Duration::zero());
  EXPECT_NE(GetStatus().catalog_incomplete, "");
}

TEST_F(HealthFacts, AnUndecidedBranchHasAnAge) {
  Boot();
  const Pair pair = BeginPair();
  Pass(std::chrono::seconds(30));
  EXPECT_EQ(First().oldest_undecided, std::chrono::seconds(30));
  Rollback(pair.gtrid);
  EXPECT_EQ(First().oldest_undecided, Duration::zero());
}

}  // namespace
}  // namespace assent::coordinator
