// The concurrent workers of one measurement: threads of this process with a Worker each, or another
// program.
#pragma once

#include <sys/types.h>

#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/status.h"
#include "tests/bench/measurement/histogram.h"
#include "tests/bench/workers/calls.h"
#include "tests/bench/workers/worker.h"

namespace assent::bench {

// Keeps the id ranges of the workers disjoint: a transfer's id is the account number times this
// constant, plus the number of the worker's earlier transfers.
inline constexpr int64_t kIdsPerWorker = int64_t{1} << 32;

// The time from now to `measure_from` is warm-up.
struct Times {
  std::chrono::steady_clock::time_point measure_from;
  std::chrono::steady_clock::time_point end;
};

// The results of one worker.
struct Tally {
  Histogram histogram;                  // Transfers that ended in the measured interval.
  std::array<Histogram, kCalls> calls;  // The calls of those transfers.
  int64_t to_mariadb = 0;               // The sum committed, also outside that interval.
  uint64_t committed = 0;               // As above.
  uint64_t aborted = 0;
};

// Its connections are open while it exists.
class Crew {
 public:
  virtual ~Crew() = default;
  // Starts no transfer after `times.end`, and returns when the last has ended, with one tally for
  // each worker, in account order. Call once.
  virtual Result<std::vector<Tally>> Work(const Times& times) = 0;
  // The process that runs the workers. Its CPU time counts as the client's.
  virtual pid_t pid() const = 0;
};

// Workers have the accounts from 0 to `workers` - 1.
using MakeCrew = std::function<Result<std::unique_ptr<Crew>>(const House& house, int workers)>;

struct Mode {
  std::string name;
  MakeCrew make;
  bool watched = false;                  // By Onlookers.
  std::vector<std::string> baselines{};  // Modes that it is compared with, besides the reference.
  bool external = false;                 // It needs a Runner, and is measured only on request.
  bool one_writer = false;               // Only the first PostgreSQL database changes.
  bool services = false;                 // It supports only two databases.
};

const std::vector<Mode>& Modes();

// The suffix "-watched" adds monitoring load (Onlookers). INVALID_ARGUMENT: no such mode; the
// message lists the valid ones.
Result<Mode> FindMode(const std::string& name);

// The mode that all others are compared with.
inline constexpr char kReferenceMode[] = "raw-overlapped";

}  // namespace assent::bench
