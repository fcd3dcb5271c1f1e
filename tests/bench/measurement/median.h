// Computes a median.
#pragma once

#include <algorithm>
#include <vector>

namespace assent::bench {

// For an even count, returns the mean of the two middle values. `values` must not be empty.
template <typename T>
T Median(std::vector<T> values) {
  std::sort(values.begin(), values.end());
  const size_t half = values.size() / 2;
  if (values.size() % 2 == 1) return values[half];
  return (values[half - 1] + values[half]) / 2;
}

}  // namespace assent::bench
