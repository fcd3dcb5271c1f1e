// Modes that run in another program: Bitronix, and the Java, Python and Node.js clients.
#pragma once

#include <memory>
#include <string>

#include "base/status.h"
#include "tests/bench/crew.h"
#include "tests/support/process.h"
#include "tests/support/temp_dir.h"

namespace assent::bench {

// Bitronix tells one database after the other to prepare and to commit, unless it is told to
// overlap that, for which it has threads.
inline constexpr char kBitronix[] = "bitronix";
inline constexpr char kBitronixOverlapped[] = "bitronix-overlapped";
inline bool IsJava(const std::string& mode) {
  return mode.starts_with(kBitronix) || mode.starts_with("java-");
}

// The program of a mode (tests/bench/runners). It runs as long as this
// object, so that its JIT-compiled code serves all measurements. Not thread-safe.
class Runner {
 public:
  static Result<std::unique_ptr<Runner>> Start(const std::string& mode, const House& house);

  // The body of the answer to POST `what`; UNAVAILABLE with what went wrong there.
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
