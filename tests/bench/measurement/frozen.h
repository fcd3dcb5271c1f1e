// Suspends processes, so that two systems can be measured in alternation.
#pragma once

#include <sys/types.h>

#include <csignal>
#include <vector>

#include "tests/support/process/process.h"

namespace assent::bench {

// Suspends the processes and their children for the lifetime of this object.
class Frozen {
 public:
  explicit Frozen(const std::vector<pid_t>& pids) {
    for (const pid_t pid : pids) Stop(pid);
    // Children come second, because finding them takes milliseconds.
    for (const pid_t pid : pids) {
      for (const pid_t child : test_support::ChildrenOf(pid)) Stop(child);
    }
  }
  ~Frozen() {
    for (const pid_t pid : stopped_) ::kill(pid, SIGCONT);
  }
  Frozen(const Frozen&) = delete;
  Frozen& operator=(const Frozen&) = delete;

 private:
  void Stop(pid_t pid) {
    if (pid > 0 && ::kill(pid, SIGSTOP) == 0) stopped_.push_back(pid);
  }

  std::vector<pid_t> stopped_;
};

}  // namespace assent::bench
