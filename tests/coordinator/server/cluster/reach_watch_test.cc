// When a leader that agents or clients cannot reach transfers leadership.
#include "coordinator/server/cluster/reach_watch.h"

#include <gmock/gmock.h>

#include <functional>
#include <vector>

namespace assent::coordinator {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class ReachWatchTest : public testing::Test {
 protected:
  // Calls `change` before each round. Returns the rounds, from 1, that request a transfer.
  std::vector<int> Rounds(
      int count, const std::function<void()>& change = [] {}) {
    std::vector<int> transfers;
    for (int round = 1; round <= count; ++round) {
      change();
      last_ = watch_.Step(sample_);
      if (last_) transfers.push_back(round);
    }
    return transfers;
  }
  void TakeOverFromNodeWithoutClients() {
    sample_.leader = 2;
    Rounds(5, [&] { ++sample_.own.redirected_calls; });
    sample_.leader = 1;
    Rounds(1);
  }

  const NodeReach healthy_{.resources = {"a", "b"}, .uptime = std::chrono::hours(1)};
  ReachSample sample_{.leader = 1, .own = healthy_, .voters = {{2, healthy_}, {3, healthy_}}};
  const std::function<void()> redirect_ = [this] { ++sample_.voters[3].redirected_calls; };
  ReachWatch watch_{1};
  std::optional<ReachTransfer> last_;
};

TEST_F(ReachWatchTest, AHealthyLeaderStaysWhetherIdleOrBusy) {
  EXPECT_THAT(Rounds(100), IsEmpty());
  sample_.voters[3].redirected_calls += 50;
  EXPECT_THAT(Rounds(100), IsEmpty()) << "after a single burst";
  EXPECT_THAT(Rounds(100,
                     [&] {
                       redirect_();
                       ++sample_.client_calls;
                     }),
              IsEmpty());
  EXPECT_THAT(watch_.Unreached(), IsEmpty());
}

TEST_F(ReachWatchTest, TheLargestSupersetOfResourcesWins) {
  sample_.own.resources = {"a"};
  sample_.voters[3].resources.insert("c");
  EXPECT_THAT(Rounds(3), ElementsAre(3));
  EXPECT_EQ(last_, (ReachTransfer{3, ReachTransfer::Cause::kAgents}));
}

TEST_F(ReachWatchTest, NoResourceIsGivenUp) {
  sample_.own.resources = {"c"};
  EXPECT_THAT(Rounds(100, redirect_), IsEmpty());
  EXPECT_THAT(watch_.Unreached(), ElementsAre(2, 3));
}

TEST_F(ReachWatchTest, BriefDifferencesAndSilentVotersDoNotCount) {
  sample_.own.resources = {};
  EXPECT_THAT(Rounds(2), IsEmpty());
  sample_.own = healthy_;
  EXPECT_THAT(Rounds(1), IsEmpty());
  sample_.own.resources = {};
  EXPECT_THAT(Rounds(2), IsEmpty());
  sample_.voters.clear();
  EXPECT_THAT(Rounds(10), IsEmpty());
}

TEST_F(ReachWatchTest, LeadershipFollowsClientsThatNeverArrive) {
  EXPECT_THAT(Rounds(5, redirect_), ElementsAre(5));
  EXPECT_EQ(last_, (ReachTransfer{3, ReachTransfer::Cause::kClients}));
}

TEST_F(ReachWatchTest, ANewLeaderIgnoresEarlierRedirects) {
  sample_.leader = 2;
  EXPECT_THAT(Rounds(10, redirect_), IsEmpty());
  sample_.leader = 1;
  EXPECT_THAT(Rounds(10), IsEmpty());
}

TEST_F(ReachWatchTest, RepeatedTransfersBackOffUnlessNothingCanCommit) {
  sample_.own.resources = {"a"};
  EXPECT_THAT(Rounds(233), ElementsAre(3, 13, 33, 73, 153, 233));
  sample_.own.resources = {};
  EXPECT_THAT(Rounds(6), ElementsAre(3, 6));
}

TEST_F(ReachWatchTest, BalancingAvoidsAFormerLeaderUntilAClientReachesIt) {
  TakeOverFromNodeWithoutClients();
  Rounds(100);
  EXPECT_THAT(watch_.Unreached(), ElementsAre(2));
  Rounds(1, [&] { ++sample_.voters[2].redirected_calls; });
  EXPECT_THAT(watch_.Unreached(), IsEmpty());
}

TEST_F(ReachWatchTest, AvoidanceEndsAfterAnHourOrARestart) {
  TakeOverFromNodeWithoutClients();
  Rounds(std::chrono::hours(1) / kReachRound);
  EXPECT_THAT(watch_.Unreached(), IsEmpty());
  sample_.voters[2].uptime = std::chrono::seconds(2);
  TakeOverFromNodeWithoutClients();
  EXPECT_THAT(watch_.Unreached(), IsEmpty());
}

}  // namespace
}  // namespace assent::coordinator
