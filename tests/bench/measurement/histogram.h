// Per-thread latencies, merged after the threads exit, so recording needs no lock or atomic.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>

namespace assent::bench {

// Counts durations from 1 us to 64 s, in buckets whose width is at most 1/64 of their values.
// Durations outside that range are clamped. Not thread-safe.
class Histogram {
 public:
  void Add(std::chrono::nanoseconds duration);
  void Merge(const Histogram& other);

  uint64_t count() const { return count_; }
  // The quantile `share` (0 to 1), rounded up to the end of its bucket. 0 when empty.
  std::chrono::microseconds Quantile(double share) const;

 private:
  static constexpr int kFineBits = 6;
  static constexpr size_t kFine = size_t{1} << kFineBits;
  static constexpr size_t kBuckets = kFine * 21;

  static size_t BucketOf(uint64_t us);
  static uint64_t EndOf(size_t bucket);

  std::array<uint64_t, kBuckets> buckets_{};
  uint64_t count_ = 0;
};

}  // namespace assent::bench
