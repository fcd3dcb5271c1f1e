// What the wires cost: calls of clients and the link between coordinator and agent, without any
// database. Many calls of one kind, and what they took of the clock and of the processors at either
// end.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/status.h"
#include "tests/bench/measurement/histogram.h"

namespace assent::bench {

// What is measured, and at what one call of it stands for.
enum class WireOp {
  kBegin,   // Begin by libassent.
  kCommit,  // Commit by libassent of a transaction without a branch: nothing is logged.
  kLink,    // An agent registers a branch: over the link, through the driver, and back.
  kWhole,   // Begin, two branches registered, prepared, decided, logged and committed, by an agent
            // that only says yes.
  kOwn,  // Begin and Commit with two sessions of the application, which vote for themselves and end
         // their branches. They get the statements of PostgreSQL, and send them nowhere.
  kBare,   // The round trips and the forced write of kWhole, of one byte each, with the bare log.
  kKeyed,  // kOwn with a new idempotency key each time, which costs a call of Begin.
  kLock,   // A named lock of its own for each of those at work, taken and given back: two records.
};
std::string NameOf(WireOp op);

struct WireCost {
  WireOp op = WireOp::kBegin;
  int concurrency = 1;
  uint64_t calls = 0;
  std::chrono::nanoseconds wall{0};
  std::chrono::nanoseconds server_cpu{0};  // Of all assentd, all threads.
  std::chrono::nanoseconds own_cpu{0};     // Of this process: clients, or the agent's end.
  uint64_t server_waits = 0;               // How often a thread of it gave up its processor.
  uint64_t own_waits = 0;
  size_t server_bytes = 0;  // The resident memory of the first node afterwards, and its peak.
  size_t server_peak_bytes = 0;
  Histogram latency;
  // Of kWhole and kOwn: the transactions that each node led.
  std::vector<uint64_t> led;
};

struct WireSide {
  std::string bin_dir;  // Where its assentd lies. Empty: beside this program.
  int nodes = 1;
  int groups = 1;     // On these nodes.
  uint64_t keys = 0;  // Idempotency keys that a single node has at the start.
};

// Some assentd, each a process of its own, with this process as their clients and their agent.
class WireBench {
 public:
  // Waits until each node leads its share of the groups.
  static Result<std::unique_ptr<WireBench>> Start(const WireSide& side);
  virtual ~WireBench() = default;

  // `concurrency` calls at a time, for `length` at least. The errors are those of the calls: none
  // may fail.
  virtual Result<WireCost> Measure(WireOp op, int concurrency,
                                   std::chrono::milliseconds length) = 0;
};

}  // namespace assent::bench
