// Tells an error that stops a replica from STOP REPLICA. SHOW REPLICA STATUS would need a further
// privilege, so this uses the server's statement counters. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace assent::adapters::mysql {

struct ApplierSample {
  std::string instance;    // As in ServerFacts.
  bool applying = false;   // An SQL thread runs.
  bool receiving = false;  // An I/O thread runs, and this user can see it (PROCESS).
  uint64_t starts = 0;     // Of START REPLICA.
  uint64_t stops = 0;      // Of STOP REPLICA.
};

class ApplierWatch {
 public:
  void Observe(const ApplierSample& sample) {
    if (start_ && start_->instance != sample.instance) *this = {};
    // STOP REPLICA is counted before it takes effect, so the previous sample is no baseline.
    if (!start_ || (sample.starts != start_->starts && (sample.applying || sample.receiving))) {
      start_ = sample;
    }
    has_applied_ = has_applied_ || sample.applying;
    const bool failed =
        !sample.applying && (has_applied_ || sample.receiving) && sample.stops == start_->stops;
    failures_ = failed ? failures_ + 1 : 0;
  }

  // One sample can fall between the starts of the two threads.
  bool HasFailed() const { return failures_ > 1; }

 private:
  std::optional<ApplierSample> start_;  // The first sample since the last start of replication.
  bool has_applied_ = false;
  uint64_t failures_ = 0;
};

}  // namespace assent::adapters::mysql
