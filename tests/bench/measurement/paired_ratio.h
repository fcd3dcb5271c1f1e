// The ratio between two systems measured in alternation, with a confidence interval.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "tests/bench/measurement/median.h"

namespace assent::bench {

struct PairedRatio {
  double median = 0;  // Of the ratios within each round.
  // Contains the true median with at least 95 % confidence. Absent with fewer than six rounds.
  std::optional<std::pair<double, double>> interval;
};

// Uses the sign test, which assumes no noise distribution. `ratios` must have 1 to 1000 values.
inline PairedRatio Summarize(std::vector<double> ratios) {
  std::sort(ratios.begin(), ratios.end());
  const size_t rounds = ratios.size();
  PairedRatio result{.median = Median(ratios), .interval = std::nullopt};
  // The probabilities that exactly, and that at most, `below` ratios are below the true median.
  double exactly = std::pow(0.5, static_cast<double>(rounds));
  double at_most = exactly;
  for (size_t below = 0; at_most <= 0.025; ++below) {
    result.interval = {ratios[below], ratios[rounds - 1 - below]};
    exactly *= static_cast<double>(rounds - below) / static_cast<double>(below + 1);
    at_most += exactly;
  }
  return result;
}

}  // namespace assent::bench
