#include "coordinator/core/transactions/abort_streaks.h"

#include <gtest/gtest.h>

namespace assent::coordinator {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class AbortStreaksTest : public testing::Test {
 protected:
  // Each transaction has two branches on the resource.
  void Abort(int count, Duration interval) {
    for (int i = 0; i < count; ++i) {
      now_ += interval;
      ++gtrid_.seq;
      streaks_.Aborted("db", gtrid_, AbortCause::kClientRollback, now_);
      streaks_.Aborted("db", gtrid_, AbortCause::kClientRollback, now_);
    }
  }
  bool IsFailing() const { return streaks_.Failing("db", now_).has_value(); }

  AbortStreaks streaks_;
  MonotonicTime now_{};
  Gtrid gtrid_;
};

TEST_F(AbortStreaksTest, NeedsTwentyAborts) {
  Abort(19, seconds(60));
  EXPECT_FALSE(IsFailing());
  Abort(1, seconds(60));
  EXPECT_EQ(streaks_.Failing("db", now_), AbortCause::kClientRollback);
  EXPECT_FALSE(streaks_.Failing("other", now_));
}

TEST_F(AbortStreaksTest, IgnoresAShortBurst) {
  Abort(1'000, milliseconds(9));
  EXPECT_FALSE(IsFailing());
  Abort(1, seconds(2));
  EXPECT_TRUE(IsFailing());
}

TEST_F(AbortStreaksTest, EndsAtACommitOrAfterAPause) {
  Abort(20, seconds(1));
  streaks_.Committed("db");
  Abort(1, seconds(1));
  EXPECT_FALSE(IsFailing());
  Abort(20, seconds(1));
  now_ += AbortStreaks::kGapMax + seconds(1);
  EXPECT_FALSE(IsFailing());
  Abort(1, seconds(1));
  EXPECT_FALSE(IsFailing());
}

}  // namespace
}  // namespace assent::coordinator
