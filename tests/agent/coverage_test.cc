#include "participant-agent/journal/coverage.h"

#include <gmock/gmock.h>

namespace assent::agent {
namespace {

class CoverageTest : public testing::Test {
 protected:
  CoverageTest() {
    coverage_.Start("boot-1", false);
    coverage_.LeaderSeen(At(2, 5));
  }
  static Gtrid At(uint64_t epoch, uint64_t seq) {
    return {.cluster = "test", .incarnation = 1, .epoch = epoch, .seq = seq};
  }
  void Restart(const std::string& boot_id, bool bytes_lost = false) {
    Coverage next;
    for (const std::string& note : coverage_.Notes()) next.Read(note);
    next.Start(boot_id, bytes_lost);
    coverage_ = next;
  }
  bool Covers(uint64_t epoch, uint64_t seq) const {
    return coverage_.commits().Covers(At(epoch, seq));
  }

  Coverage coverage_;
};

TEST_F(CoverageTest, SurvivesAKillAndARebootAfterACleanStop) {
  Restart("boot-1");
  coverage_.Close();
  Restart("boot-2");
  coverage_.LeaderSeen(At(3, 9));
  EXPECT_FALSE(Covers(2, 4));
  EXPECT_TRUE(Covers(2, 5));
}

TEST_F(CoverageTest, StartsAgainAfterAPowerFailure) {
  const Gid later{At(2, 6), {.resource = "db", .attempt = 2}};
  coverage_.AppFinishes("db");
  coverage_.Enlisted(later);
  coverage_.Close();
  Restart("boot-1");
  Restart("boot-2");
  Restart("boot-2");
  coverage_.LeaderSeen(At(2, 9));
  EXPECT_FALSE(Covers(2, 8));
  EXPECT_TRUE(Covers(2, 9));
  EXPECT_TRUE(coverage_.attempts().Covers(At(2, 5)));
  EXPECT_THAT(coverage_.app_finished(), testing::ElementsAre("db"));
  EXPECT_THAT(coverage_.later_attempts(), testing::ElementsAre(later));
}

TEST_F(CoverageTest, EndsWithLostBytes) {
  Restart("boot-1", /*bytes_lost=*/true);
  EXPECT_FALSE(Covers(2, 5));
  EXPECT_FALSE(coverage_.attempts().Covers(At(2, 5)));
}

TEST_F(CoverageTest, ExcludesATermThatMayHaveBegunBeforeTheGap) {
  coverage_.CommitOrdered({At(2, 4), {}});
  coverage_.CommitOrdered({At(2, 6), {.mode = Mode::kQuorum}});
  coverage_.CommitOrdered({At(3, 6), {}});
  coverage_.LeaderSeen(At(4, 0));
  Restart("boot-1");
  EXPECT_FALSE(Covers(3, 7));
  EXPECT_FALSE(coverage_.attempts().Covers(At(3, 7)));
  EXPECT_TRUE(Covers(4, 0));
}

TEST_F(CoverageTest, IncludesLaterTermsOnceALeaderHasLoggedACommit) {
  coverage_.CommitOrdered({At(2, 6), {}});
  Restart("boot-1");
  EXPECT_TRUE(Covers(2, 5));
  EXPECT_TRUE(Covers(3, 7));
  EXPECT_THAT(coverage_.LeaderSeen(At(3, 40)), testing::IsEmpty());
}

}  // namespace
}  // namespace assent::agent
