#include "tests/bench/transfer-src/plot.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <regex>
#include <sstream>

namespace assent::bench {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

std::vector<Line> FourModes() {
  return {{.mode = "raw-overlapped", .concurrency = 1, .per_second = 808.4},
          {.mode = "app-held", .concurrency = 1, .per_second = 477},
          {.mode = "agent-held", .concurrency = 1, .per_second = 259},
          {.mode = "three-phase", .concurrency = 1, .per_second = 199},
          {.mode = "raw-overlapped", .concurrency = 8, .per_second = 1364},
          {.mode = "app-held", .concurrency = 8, .per_second = 733},
          {.mode = "agent-held", .concurrency = 8, .per_second = 430},
          {.mode = "three-phase", .concurrency = 8, .per_second = 428}};
}

// The first capture group of every match.
std::vector<std::string> Found(const std::string& text, const std::string& pattern) {
  const std::regex regex(pattern);
  std::vector<std::string> found;
  for (std::sregex_iterator it(text.begin(), text.end(), regex), end; it != end; ++it) {
    found.push_back((*it)[1]);
  }
  return found;
}

TEST(SpreadTest, MovesOnlyLabelsThatAreTooClose) {
  EXPECT_THAT(Spread({100, 200, 202, 300}, 20, 0, 400), ElementsAre(100, 191, 211, 300));
  // The three that are pushed together reach the fourth.
  EXPECT_THAT(Spread({100, 100, 100, 125}, 20, 0, 400), ElementsAre(76.25, 96.25, 116.25, 136.25));
}

TEST(SpreadTest, StaysInside) {
  EXPECT_THAT(Spread({-5, 1, 399}, 20, 0, 400), ElementsAre(0, 20, 399));
  EXPECT_THAT(Spread({398, 400}, 20, 0, 400), ElementsAre(380, 400));
  EXPECT_THAT(Spread({}, 20, 0, 400), ElementsAre());
}

TEST(PlotTest, EachModeHasALineAPointForEachRowAndItsName) {
  const std::string svg = Plot(FourModes(), "");
  EXPECT_EQ(Found(svg, "class=\"(line) c").size(), 4u);
  EXPECT_EQ(Found(svg, "(<circle) ").size(), 8u);
  EXPECT_THAT(
      Found(svg, "class=\"label\"[^>]*>([^<]*)<"),
      ElementsAre("raw-overlapped 1364", "app-held 733", "agent-held 430", "three-phase 428"));
}

TEST(PlotTest, NamesDoNotOverlap) {
  const std::vector<std::string> heights =
      Found(Plot(FourModes(), ""), "class=\"label\" x=\"[0-9.]*\" y=\"([0-9.]*)\"");
  ASSERT_EQ(heights.size(), 4u);
  for (size_t i = 1; i < heights.size(); ++i) {
    EXPECT_GE(std::stod(heights[i]) - std::stod(heights[i - 1]), 18.9) << i;
  }
}

TEST(PlotTest, HasATextDescription) {
  const std::string svg = Plot(FourModes(), "3 coordinators");
  EXPECT_THAT(svg, HasSubstr("aria-labelledby=\"title desc\""));
  EXPECT_THAT(svg, HasSubstr("<title id=\"title\">Committed transfers per second</title>"));
  EXPECT_THAT(svg, HasSubstr("<desc id=\"desc\">With 3 coordinators. "));
  EXPECT_THAT(svg, HasSubstr("\nraw-overlapped: 808 at 1, 1364 at 8."));
}

TEST(PlotTest, AModeKeepsItsColour) {
  std::vector<Line> agent_held = {{.mode = "agent-held", .concurrency = 1, .per_second = 9}};
  const std::string name = Found(Plot(agent_held, ""), "class=\"line (c[0-9]+)\"").at(0);
  EXPECT_EQ(Found(Plot(FourModes(), ""), "class=\"line (c[0-9]+)\"").at(2), name);
  const std::vector<std::string> colours =
      Found(Plot(agent_held, ""), "\\." + name + " \\{ stroke: (#[0-9a-f]{6})");
  ASSERT_EQ(colours.size(), 2u);  // For a light and a dark background.
  EXPECT_NE(colours[0], colours[1]);
}

TEST(PlotTest, ConcurrenciesSideBySideShareALabel) {
  std::vector<Line> lines;
  for (int concurrency : {1, 59, 60}) {
    lines.push_back({.mode = "app-held", .concurrency = concurrency, .per_second = 1000});
  }
  const std::string svg = Plot(lines, "");
  EXPECT_THAT(svg, HasSubstr(">59</text>"));
  EXPECT_THAT(svg, Not(HasSubstr(">60</text>")));
}

}  // namespace
}  // namespace assent::bench
