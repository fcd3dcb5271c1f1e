// Measures the cost of client calls and of the link between coordinator and agent, without a
// database. Runs many calls of one kind, and records their latency and the CPU time at both ends.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/status.h"
#include "tests/bench/measurement/histogram.h"

namespace assent::bench {

// The measured operations. Each comment describes one call.
enum class WireOp {
  kBegin,   // Begin by libassent.
  kCommit,  // Commit by libassent of a transaction without a branch: nothing is logged.
  kLink,    // An agent registers a branch: over the link, through the driver, and back.
  kWhole,   // Begin, two branches registered, prepared, decided, logged and committed, by an agent
            // that always votes yes.
  kOwn,     // Begin and Commit with two application sessions, which vote for themselves and finish
            // their branches. They receive PostgreSQL statements and discard them.
  kBare,    // The round trips and the forced write of kWhole, of one byte each, with the bare log.
  kKeyed,   // kOwn with a new idempotency key each time, which costs a call of Begin.
  kLock,    // Each worker acquires and releases its own named lock: two records.
};
std::string NameOf(WireOp op);

struct WireCost {
  WireOp op = WireOp::kBegin;
  int concurrency = 1;
  uint64_t calls = 0;
  std::chrono::nanoseconds wall{0};
  std::chrono::nanoseconds server_cpu{0};  // All threads of all assentd processes.
  std::chrono::nanoseconds own_cpu{0};     // Of this process: clients, or the agent's end.
  uint64_t server_waits = 0;               // Voluntary context switches.
  uint64_t own_waits = 0;
  size_t server_bytes = 0;  // The resident memory of the first node afterwards, and its peak.
  size_t server_peak_bytes = 0;
  Histogram latency;
  // For kWhole and kOwn: the number of transactions that each node led.
  std::vector<uint64_t> led;
};

struct WireSide {
  std::string bin_dir;  // The directory of assentd. Empty: that of this program.
  int nodes = 1;
  int groups = 1;     // On these nodes.
  uint64_t keys = 0;  // Idempotency keys that a single node has at the start.
};

// One or more assentd processes, with this process as their clients and their agent.
class WireBench {
 public:
  // Waits until each node leads its share of the groups.
  static Result<std::unique_ptr<WireBench>> Start(const WireSide& side);
  virtual ~WireBench() = default;

  // Runs `concurrency` calls at a time, for at least `length`. If a call fails, returns its error.
  virtual Result<WireCost> Measure(WireOp op, int concurrency,
                                   std::chrono::milliseconds length) = 0;
};

}  // namespace assent::bench
