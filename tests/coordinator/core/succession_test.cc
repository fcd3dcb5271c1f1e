#include "coordinator/core/history/succession.h"

#include <gtest/gtest.h>

namespace assent::coordinator {
namespace {

// One committed branch, which the last mark covers.
class SuccessionTest : public testing::Test {
 protected:
  SuccessionTest() {
    ResourceHistory& history = histories_.of["db"];
    history.generation = {.number = 1, .identity = "i", .server = "a", .run = "run"};
    history.mark = history.previous = {kMark, true};
    history.branches = history.checked = 1;
    history.recent.push_back({gid_, "xid=7", {.run = "run"}});
  }

  bool IsListedIf(history::Presence presence) {
    const DecisionTable table(TableLimits{});
    ServerCheck check;
    ProbeEverything(table, histories_.of["db"], &check);
    // A server knows the xid only from the evidence.
    if (check.query.probes.at(0).evidence.empty()) presence = history::Presence::kUnknown;
    const history::Report report{.identity = "i",
                                 .same_database = true,
                                 .server = "b",
                                 .row = kMark,
                                 .presence = {presence}};
    const Successor successor(histories_.of["db"], check, report);
    return successor.NextGeneration(table, {}).loss.suspects.contains(gid_.gtrid);
  }

  static constexpr history::Mark kMark{.number = 1, .branches = 1};
  const Gid gid_{{"bank", 7, 0, 2, 1}, {.resource = "db"}};
  Histories histories_;
};

TEST_F(SuccessionTest, OnlyARollbackOverridesAMark) {
  EXPECT_TRUE(IsListedIf(history::Presence::kRolledBack));
  EXPECT_FALSE(IsListedIf(history::Presence::kMissing)) << "a dump keeps no GTIDs";
}

TEST_F(SuccessionTest, AHeuristicRollbackIsNotReportedAgain) {
  histories_.NoteHeuristic(gid_);
  EXPECT_FALSE(IsListedIf(history::Presence::kRolledBack));
}

TEST_F(SuccessionTest, ALossOfAnEarlierGenerationIsNotReportedAgain) {
  histories_.of["db"].generation.run = "later";
  EXPECT_FALSE(IsListedIf(history::Presence::kRolledBack));
}

}  // namespace
}  // namespace assent::coordinator
