// How two things compare that were measured in turns, and how far chance may have moved the answer.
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
  // Holds the true median with 95 % confidence at least. Fewer than six rounds give none.
  std::optional<std::pair<double, double>> interval;
};

// By the sign test, which assumes nothing of the noise. `ratios` must have 1 to 1000 values.
inline PairedRatio Summarize(std::vector<double> ratios) {
  std::sort(ratios.begin(), ratios.end());
  const size_t rounds = ratios.size();
  PairedRatio result{.median = Median(ratios), .interval = std::nullopt};
  // The chances that exactly, and that at most, `below` ratios are below the true median.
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
