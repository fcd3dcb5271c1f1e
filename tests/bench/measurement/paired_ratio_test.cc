#include "tests/bench/measurement/paired_ratio.h"

#include <gtest/gtest.h>

namespace assent::bench {
namespace {

std::vector<double> DownFrom(int highest) {
  std::vector<double> values;
  for (int value = highest; value > 0; --value) values.push_back(value);
  return values;
}

TEST(PairedRatio, FiveRoundsGiveNoInterval) {
  const PairedRatio ratio = Summarize(DownFrom(5));
  EXPECT_EQ(ratio.median, 3);
  EXPECT_FALSE(ratio.interval.has_value());
}

TEST(PairedRatio, TheIntervalHasTheRanksOfTheSignTest) {
  EXPECT_EQ(Summarize(DownFrom(6)).interval, std::pair(1.0, 6.0));
  EXPECT_EQ(Summarize(DownFrom(10)).interval, std::pair(2.0, 9.0));
  EXPECT_EQ(Summarize(DownFrom(20)).interval, std::pair(6.0, 15.0));
  EXPECT_EQ(Summarize(DownFrom(100)).interval, std::pair(40.0, 61.0));
  EXPECT_EQ(Summarize(DownFrom(1000)).interval, std::pair(469.0, 532.0));
}

}  // namespace
}  // namespace assent::bench
