// The transfer benchmark: every mode at every concurrency, in alternation, on the same databases.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/status.h"
#include "tests/bench/measurement/figures.h"
#include "tests/bench/transfer-src/crew.h"

namespace assent::bench {

struct TransferOptions {
  std::vector<Mode> modes;
  std::vector<int> concurrencies = {1, 8, 32};
  std::chrono::milliseconds length{5'000};  // Per measurement, after a warm-up of a fifth of this.
  int rounds = 3;
  std::chrono::milliseconds runner_warmup{0};  // 0: until its JIT compiler is idle.
  HouseOptions house;
  // Between any two programs. Already applied by Distance (tests/bench/network/distance.h).
  std::chrono::microseconds delay{0};
  // The folder of another build's servers. They get their own databases, on which each mode is also
  // measured, with kOtherBuild appended to its name.
  std::string against;
  // The tests/bench/runners of that build's checkout. Without it, runners measure only this build.
  std::string against_runners;
};
inline constexpr char kOtherBuild[] = "-other";

// One mode at one concurrency in one round.
struct Measurement {
  std::string mode;
  int concurrency = 0;
  int round = 0;
  double per_second = 0;  // Committed transfers.
  std::chrono::microseconds p50{0};
  std::chrono::microseconds p99{0};
  uint64_t aborted = 0;
  Figures calls;   // The median of each call that the worker makes, in ms (workers/calls.h).
  Figures cpu;     // Processor time of each program per transfer, in us, while it was measured.
  Figures counts;  // Per committed transfer, from the first one until all were over.
};

// Starts the deployment and runs the measurements. After each, checks the databases against the
// reported commits (the sum of all balances, each worker's account, the number of transfers), and
// that nothing is left prepared or in progress at the coordinator. Calls `heard` as soon as each
// measurement ends. An error names the failure and its measurement.
Result<std::vector<Measurement>> RunTransfer(const TransferOptions& options,
                                             const std::function<void(const Measurement&)>& heard);

}  // namespace assent::bench
