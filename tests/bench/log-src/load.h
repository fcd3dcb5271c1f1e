// A log workload: a fixed number of entries in flight, each replaced when it completes.
#pragma once

#include <chrono>
#include <cstddef>

#include "tests/bench/measurement/histogram.h"

namespace assent::bench {

// The payload size of an entry; for a key-value store, the size of key and value together.
inline constexpr size_t kEntryBytes = 128;

// For an in-process load, the thread that proposes the next entry when one is applied.
enum class Proposer {
  kDriver,  // The log's owner, notified by the log thread, as in a coordinator.
  kLog,  // The log thread itself. Measures the log alone, for comparison with the one-thread disk.
};

struct Load {
  size_t in_flight = 1;
  std::chrono::milliseconds warm_up{500};
  std::chrono::milliseconds length{2000};
  Proposer proposer = Proposer::kDriver;
  // The number of entries in the value of one put; only for key-value stores.
  size_t entries_at_once = 1;
};

struct Rates {
  double per_second = 0;
  std::chrono::microseconds p50{0};
  std::chrono::microseconds p99{0};
  std::chrono::microseconds p999{0};
};

// Counts the entries that complete within the measured interval of one load. Not thread-safe.
class Window {
 public:
  using Time = std::chrono::steady_clock::time_point;

  Window(const Load& load, Time begin)
      : from_(begin + load.warm_up), to_(from_ + load.length), seconds_(load.length) {}

  bool Over(Time now) const { return now >= to_; }
  void Add(Time begun, Time ended) {
    if (ended >= from_ && ended < to_) histogram_.Add(ended - begun);
  }
  Rates Take() const {
    return {static_cast<double>(histogram_.count()) / seconds_.count(), histogram_.Quantile(0.5),
            histogram_.Quantile(0.99), histogram_.Quantile(0.999)};
  }

 private:
  Time from_;
  Time to_;
  std::chrono::duration<double> seconds_;
  Histogram histogram_;
};

}  // namespace assent::bench
