// Plots the transfer results, with one line for each mode.
#pragma once

#include <string>
#include <vector>

#include "tests/bench/transfer-src/report.h"

namespace assent::bench {

// Returns an SVG of transfers per second against concurrency. It follows the viewer's light or dark
// colour scheme, and describes the lines in <desc>. `conditions` is the subtitle, such as "3
// coordinators"; it may be empty.
std::string Plot(const std::vector<Line>& lines, const std::string& conditions);

// Returns the centres of labels whose preferred positions are `wanted` (ascending): at least
// `distance` apart, between `top` and `bottom`, and moved no farther than necessary.
std::vector<double> Spread(std::vector<double> wanted, double distance, double top, double bottom);

}  // namespace assent::bench
