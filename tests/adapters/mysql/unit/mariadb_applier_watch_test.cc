#include "adapters/mysql/crash/applier_watch.h"

#include <gtest/gtest.h>

#include <vector>

namespace assent::adapters::mysql {
namespace {

ApplierSample Applying(uint64_t starts, uint64_t stops) { return {"a", true, true, starts, stops}; }
ApplierSample Receiving(uint64_t starts, uint64_t stops) {
  return {"a", false, true, starts, stops};
}
ApplierSample Idle(uint64_t starts, uint64_t stops) { return {"a", false, false, starts, stops}; }

// The last sample is observed twice.
bool FailsAfter(const std::vector<ApplierSample>& samples) {
  ApplierWatch watch;
  for (const ApplierSample& sample : samples) watch.Observe(sample);
  watch.Observe(samples.back());
  return watch.HasFailed();
}

TEST(ApplierWatch, ReportsAThreadThatEndsByItself) {
  EXPECT_TRUE(FailsAfter({Applying(1, 0), Receiving(1, 0)}));
  EXPECT_TRUE(FailsAfter({Applying(1, 0), Idle(1, 0)}));  // Without PROCESS.
  EXPECT_TRUE(FailsAfter({Receiving(3, 2)}));             // Before the agent's start.
  EXPECT_TRUE(FailsAfter({Applying(1, 0), Idle(1, 1), Receiving(2, 1)}));
}

TEST(ApplierWatch, IgnoresPausesAndPromotions) {
  EXPECT_FALSE(FailsAfter({Applying(1, 0), Receiving(1, 1)}));
  EXPECT_FALSE(FailsAfter({Applying(1, 0), Applying(1, 1), Idle(1, 1)}));
  EXPECT_FALSE(FailsAfter({Applying(1, 0), Idle(2, 2)}));
  EXPECT_FALSE(FailsAfter({Idle(0, 0)}));  // A primary.
  EXPECT_FALSE(FailsAfter({Applying(0, 0), {.instance = "restarted as a primary"}}));
}

TEST(ApplierWatch, ClearsAfterARestartOfReplicationOrAPromotion) {
  EXPECT_FALSE(FailsAfter({Receiving(1, 0), Receiving(1, 0), Applying(2, 1)}));
  EXPECT_FALSE(FailsAfter({Receiving(1, 0), Receiving(1, 0), Idle(1, 1)}));
}

TEST(ApplierWatch, IgnoresOneSampleBetweenTheStartsOfTheThreads) {
  ApplierWatch watch;
  watch.Observe(Receiving(1, 0));
  EXPECT_FALSE(watch.HasFailed());
}

}  // namespace
}  // namespace assent::adapters::mysql
