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
  void ExpectFrom(const Gtrid& first) {
    EXPECT_THAT(coverage_.complete_from(), testing::ElementsAre(first));
  }

  Coverage coverage_;
};

TEST_F(CoverageTest, SurvivesAKillAndARebootAfterACleanStop) {
  Restart("boot-1");
  coverage_.Close();
  Restart("boot-2");
  coverage_.LeaderSeen(At(3, 9));
  ExpectFrom(At(2, 5));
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
  ExpectFrom(At(2, 9));
  EXPECT_THAT(coverage_.app_finished(), testing::ElementsAre("db"));
  EXPECT_THAT(coverage_.later_attempts(), testing::ElementsAre(later));
}

TEST_F(CoverageTest, EndsWithLostBytes) {
  Restart("boot-1", /*bytes_lost=*/true);
  EXPECT_TRUE(coverage_.complete_from().empty());
}

TEST_F(CoverageTest, ExcludesATermThatMayHaveBegunBeforeTheGap) {
  coverage_.LeaderSeen(At(3, 40));
  coverage_.LeaderSeen(At(3, 50));
  coverage_.LeaderSeen(At(4, 0));
  ExpectFrom(At(3, 40));
}

}  // namespace
}  // namespace assent::agent
