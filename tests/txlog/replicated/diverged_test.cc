// A majority is reverted to older disks, and elects a leader that lacks committed entries.
#include <gmock/gmock.h>

#include "tests/txlog/replicated/group_fixture.h"

namespace assent::txlog {
namespace {

// The parameter is the number of records that the reverted majority commits before it reconnects.
class RevertedMajority : public GroupFixture, public testing::WithParamInterface<int> {};

TEST_P(RevertedMajority, IntactNodeStopsAndDoesNotRestart) {
  Bootstrap(3);
  StartAll();
  const uint64_t intact = WaitLeader();
  ASSERT_NE(intact, 0u);
  std::map<uint64_t, std::map<std::string, std::string>> snapshots;
  for (auto& [id, node] : nodes_) {
    if (id == intact) continue;
    const auto names = node->disk.List("/sim");
    for (const std::string& name : *names)
      snapshots[id]["/sim/" + name] = node->disk.Content("/sim/" + name);
  }
  Propose(intact, {"lost 1", "lost 2", "lost 3"});
  Tick(3);
  ASSERT_THAT(Applied(intact), testing::Contains("lost 3"));

  Isolate(intact);
  for (const auto& [id, files] : snapshots) {
    Kill(id);
    for (const auto& [path, content] : files) At(id).disk.SetContent(path, content);
  }
  ASSERT_NO_FATAL_FAILURE(StartAll());
  Tick(60);
  const uint64_t leader = WaitLeader();
  ASSERT_TRUE(snapshots.contains(leader));
  Propose(leader, std::vector<std::string>(GetParam(), "new"));
  Tick(3);
  Heal();
  Tick(30);

  ASSERT_EQ(At(intact).deaths.size(), 1u);
  EXPECT_EQ(At(intact).deaths[0].code(), Code::kDataLoss);
  Kill(intact);
  const Status restarted = Start(intact);
  EXPECT_EQ(restarted.code(), Code::kDataLoss);
  EXPECT_THAT(restarted.message(), testing::HasSubstr("/sim/diverged"));
}

// The leader's log ends before, at and after the intact node's commit index.
INSTANTIATE_TEST_SUITE_P(Raft, RevertedMajority, testing::Values(0, 2, 5));

}  // namespace
}  // namespace assent::txlog
