// Checks each interval of a log soak test against its bounds. Does no I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace assent::bench {

struct SoakBounds {
  // For each interval. At a lower rate the other bounds prove nothing.
  double per_second_min = 0;
  uint64_t memory_bytes_max = 0;  // Resident memory per node.
  uint64_t disk_bytes_max = 0;    // All files of a node.
  size_t living = 0;              // Nodes that must be measured in each interval.
};

// The resource usage of a live node at the end of an interval.
struct NodeUse {
  size_t node = 0;  // From 1.
  uint64_t memory_bytes = 0;
  uint64_t disk_bytes = 0;
};

// Not thread-safe.
class SoakJudge {
 public:
  explicit SoakJudge(const SoakBounds& bounds) : bounds_(bounds) {}

  // Records an interval. Returns its violation, with the figure and its bound, or "" if it has
  // none.
  std::string Add(double seconds, double per_second, const std::vector<NodeUse>& living);

  // Returns the first violation of the run, or an error if no interval was measured; otherwise "".
  std::string Verdict() const;
  // The figures: intervals, entries, slowest interval, peak memory and disk usage.
  std::string Summary() const;

 private:
  std::string Judge(double per_second, const std::vector<NodeUse>& living) const;

  const SoakBounds bounds_;
  size_t intervals_ = 0;
  double seconds_ = 0;
  double entries_ = 0;
  double slowest_ = 0;
  uint64_t memory_bytes_ = 0;
  uint64_t disk_bytes_ = 0;
  std::string first_wrong_;
};

}  // namespace assent::bench
