#include "tests/bench/workers/bare_log.h"

#include <gtest/gtest.h>

#include "tests/support/process/temp_dir.h"

namespace assent::bench {
namespace {

// A bare log that responded early would make every mode compared with it look slower than it is.
TEST(BareLog, AnswersOnceAMajorityHasForcedTheRecord) {
  for (const int nodes : {1, 3, 5}) {
    const test_support::TempDir dir;
    const auto log = BareLog::Start(dir.File("log"), nodes);
    ASSERT_TRUE(log.ok()) << log.status().ToString();
    const auto connection = (*log)->Connect();
    ASSERT_TRUE(connection.ok()) << connection.status().ToString();
    ASSERT_TRUE(BareLog::Call(*connection, BareLog::Ask::kEcho).ok());
    EXPECT_EQ((*log)->Holding(1), 0);
    for (uint64_t records = 1; records <= 50; ++records) {
      const auto ask = records % 2 == 0 ? BareLog::Ask::kCommit : BareLog::Ask::kRecord;
      ASSERT_TRUE(BareLog::Call(*connection, ask).ok());
      EXPECT_GT((*log)->Holding(records), nodes / 2) << nodes;
    }
  }
}

}  // namespace
}  // namespace assent::bench
