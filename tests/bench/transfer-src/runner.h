// Modes that run in another program: those of Java, Python, Node.js and Go.
#pragma once

#include <memory>
#include <string>

#include "base/status.h"
#include "tests/bench/transfer-src/crew.h"
#include "tests/support/process/process.h"
#include "tests/support/process/temp_dir.h"

namespace assent::bench {

// The program of a mode LANGUAGE-MODE. It runs as long as this object, so that its JIT-compiled
// code serves all measurements. Not thread-safe.
//
//   tests/bench/runners/LANGUAGE FOLDER PORT MODE COORDINATORS RESOURCE=AGENT=URL...
//
// POST /open?workers=N opens the connections. POST /work?warmup_ms=W&length_ms=L makes transfers
// and closes the connections. It returns a line for each worker: the number of commits, their sum
// in MariaDB, and the microseconds of each transfer that ended in the L ms after the warm-up.
class Runner {
 public:
  // `folder` has the programs. If it is empty, ASSENT_BENCH_RUNNERS or this checkout has them.
  static Result<std::unique_ptr<Runner>> Start(const std::string& mode, const House& house,
                                               const std::string& folder);

  ~Runner();
  Runner(const Runner&) = delete;
  Runner& operator=(const Runner&) = delete;

  // Returns the response body of POST `what`, or UNAVAILABLE with the runner's error.
  Result<std::string> Ask(const std::string& what, std::chrono::milliseconds timeout) const;
  pid_t pid() const { return process_->pid(); }

 private:
  Runner() = default;

  test_support::TempDir dir_;  // Its journal and its log.
  const uint16_t port_ = test_support::PickFreePort();
  std::unique_ptr<test_support::Process> process_;
};

// With the program that House::runners has for the mode.
MakeCrew RunnerCrews(const std::string& mode);

}  // namespace assent::bench
