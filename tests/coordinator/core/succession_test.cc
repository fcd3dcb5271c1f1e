#include "coordinator/core/history/succession.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/mutant.h"

namespace assent::coordinator {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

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

// The successor has mark 2 of 9, which covers the first of three branches.
class LaggingSuccessorTest : public testing::Test {
 protected:
  using Presence = history::Presence;

  LaggingSuccessorTest() {
    history_.generation = {.number = 1, .identity = "i", .server = "a", .run = "run"};
    history_.previous = {{.number = 8, .branches = 3}, true, "1:80"};
    history_.mark = {{.number = 9, .branches = 3}, true, "1:90"};
    history_.stored = 9;
    history_.branches = history_.checked = 3;
    for (const auto& [seq, mark] : {std::pair(1U, 1U), {2, 2}, {3, 5}}) {
      history_.recent.push_back({{{"bank", 7, 0, 2, seq}, {}}, "", {.run = "run"}, mark});
    }
  }

  // `presence`: of the branches, and then of the last two marks. Returns sequence numbers.
  std::vector<uint64_t> Listed(std::vector<Presence> presence, uint64_t horizon = 2) {
    const DecisionTable table(TableLimits{});
    ServerCheck check;
    ProbeEverything(table, history_, &check);
    const history::Report report{.identity = "i",
                                 .same_database = true,
                                 .server = "b",
                                 .proof = proof_,
                                 .row = history::Mark{2, 1, 2, horizon},
                                 .presence = std::move(presence)};
    const HistoryChange change = Successor(history_, check, report).NextGeneration(table, {});
    std::vector<uint64_t> listed;
    for (const auto& [gtrid, kind] : change.loss.suspects) listed.push_back(gtrid.seq);
    return listed;
  }

  ResourceHistory history_;
  history::Proof proof_ = history::Proof::kPosition;
};

TEST_F(LaggingSuccessorTest, ARowProvesTheCommit) {
  EXPECT_THAT(Listed({Presence::kNoRow, Presence::kNoRow, Presence::kCommitted}), ElementsAre(2));
}

TEST_F(LaggingSuccessorTest, APositionCountsOnlyWithTheMarksOfItsTime) {
  const std::vector received(3, Presence::kReceived);
  EXPECT_THAT(Listed(received), ElementsAre(3));
  EXPECT_THAT(Listed(std::vector(4, Presence::kReceived)), ElementsAre(2, 3)) << "it has diverged";
  history_.recent[1].mark = 0;
  EXPECT_THAT(Listed(received), ElementsAre(2, 3)) << "after a snapshot";
  const ScopedMutant mutant(Mutant::kPositionIgnoresMarks);
  EXPECT_THAT(Listed(received), IsEmpty());
}

TEST_F(LaggingSuccessorTest, AGtidDoesNotRuleOutARollback) {
  proof_ = history::Proof::kRow;
  EXPECT_THAT(Listed(std::vector(3, Presence::kReceived), 1), ElementsAre(1, 2, 3));
}

TEST_F(LaggingSuccessorTest, ACoveredBranchThatHadNotEndedNeedsItsRow) {
  const std::vector presence{Presence::kNoRow, Presence::kCommitted, Presence::kCommitted};
  EXPECT_THAT(Listed(presence, 2), IsEmpty());
  EXPECT_THAT(Listed(presence, 1), ElementsAre(1));
  const ScopedMutant mutant(Mutant::kCoveredIsCommitted);
  EXPECT_THAT(Listed(presence, 1), IsEmpty());
}

}  // namespace
}  // namespace assent::coordinator
