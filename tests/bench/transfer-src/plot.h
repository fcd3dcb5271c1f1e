// The table of transfers as a picture: one line for each mode.
#pragma once

#include <string>
#include <vector>

#include "tests/bench/transfer-src/report.h"

namespace assent::bench {

// An SVG with transfers per second over concurrency. It follows the reader's light or dark colours,
// and says in words (<desc>) what the lines show. `conditions` stands below the title, such as
// "3 coordinators"; it may be empty.
std::string Plot(const std::vector<Line>& lines, const std::string& conditions);

// Where the middles of labels go that want to stand at `wanted` (ascending): at least `distance`
// apart, between `top` and `bottom`, and no farther away than that takes.
std::vector<double> Spread(std::vector<double> wanted, double distance, double top, double bottom);

}  // namespace assent::bench
