// Those who make the transfers of one measurement, all at once: threads of ours with a Worker each,
// or another program.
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

// Ids of one measurement lie apart from those of others, and of one worker from those of others: a
// transfer's is the account's number times this, and so many came before it.
inline constexpr int64_t kIdsPerWorker = int64_t{1} << 32;

// The time from now to `measure_from` is warm-up.
struct Times {
  std::chrono::steady_clock::time_point measure_from;
  std::chrono::steady_clock::time_point end;
};

// What one worker did, on its own account.
struct Tally {
  Histogram histogram;                  // Of transfers that ended while it was measured.
  std::array<Histogram, kCalls> calls;  // Of the same ones.
  int64_t to_mariadb = 0;               // The sum of what was committed, also outside of that time.
  uint64_t committed = 0;               // As above.
  uint64_t aborted = 0;
};

// Its connections are open while it exists.
class Crew {
 public:
  virtual ~Crew() = default;
  // Begins no transfer after `times.end`, and returns when the last is over: one tally for each
  // worker, by account. Once.
  virtual Result<std::vector<Tally>> Work(const Times& times) = 0;
  // The program that it works in, whose processor time is the client's.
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
  bool one_writer = false;               // Only the first database of PostgreSQL changes.
  bool services = false;                 // It supports only two databases.
};

const std::vector<Mode>& Modes();

// With "-watched" behind its name: while everybody looks on. INVALID_ARGUMENT: no such mode; the
// message lists those there are.
Result<Mode> FindMode(const std::string& name);

// The mode that all others are compared with.
inline constexpr char kReferenceMode[] = "raw-overlapped";

}  // namespace assent::bench
