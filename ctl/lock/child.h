// A program that assentctl runs under a guard process (child_guard.h).
#pragma once

#include <sys/types.h>

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "base/status.h"
#include "ctl/lock/child_guard.h"

namespace assent::ctl {

// One at a time in a process, because it takes over kForwardedSignals.
class Child {
 public:
  Child() = default;
  ~Child();
  Child(const Child&) = delete;
  Child& operator=(const Child&) = delete;

  // Searches PATH for the program, and sets `name` to `value` in its environment. WaitFor reports a
  // program that cannot be executed.
  Status Start(const std::vector<std::string>& command, const std::string& name,
               const std::string& value, const ChildDeadlines& deadlines,
               std::chrono::milliseconds kill_after);
  void SetDeadlines(const ChildDeadlines& deadlines) const;
  // Nothing: the program or one of its descendants is still running.
  std::optional<ChildOutcome> WaitFor(std::chrono::milliseconds time);

 private:
  // For when the guard itself was killed. False: no process is left.
  bool KillOrphans() const;

  pid_t guard_ = 0;  // 0: not running.
  int channel_ = -1;
  std::vector<pid_t> inherited_;  // Started by a shell that then executed assentctl.
};

}  // namespace assent::ctl
