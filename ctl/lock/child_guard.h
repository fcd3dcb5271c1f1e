// The process between assentctl and the command of `lock run`. It ends the command and all its
// descendants before the lease expires, even if assentctl is frozen or killed.
//
// The command stays in assentctl's process group, so terminals and job control treat it as if the
// shell had started it. The guard moves to its own session, out of reach of signals to that group,
// and adopts orphans as a subreaper.
#pragma once

#include <signal.h>

#include <array>
#include <chrono>

#include "base/clock.h"

namespace assent::ctl {

inline constexpr std::array kForwardedSignals = {SIGHUP, SIGINT, SIGQUIT, SIGTERM};

// When the processes get SIGTERM and SIGKILL, unless later deadlines arrive first.
struct ChildDeadlines {
  MonotonicTime terminate{};
  MonotonicTime kill{};
};

// From assentctl to the guard.
struct GuardOrder {
  int signal = 0;              // To forward. 0: the order carries `deadlines`.
  bool from_keyboard = false;  // The terminal has signalled assentctl's process group already.
  ChildDeadlines deadlines = {};
};

// From the guard to assentctl, after the last process has ended.
struct ChildOutcome {
  int exit_code = 0;       // As a shell reports it: 128 + N after signal N.
  int start_error = 0;     // The errno of fork or exec.
  bool expired = false;    // A deadline has passed.
  bool left_jobs = false;  // The command exited by itself, and its background jobs were ended.
};

struct GuardPlan {
  char* const* arguments = nullptr;
  char* const* environment = nullptr;
  sigset_t signal_mask = {};  // For the command.
  ChildDeadlines deadlines = {};
  std::chrono::milliseconds kill_after{};  // The longest time from SIGTERM to SIGKILL.
};

// Call directly after fork, with all signals blocked. `channel` is a SOCK_SEQPACKET socket to
// assentctl. Allocates nothing, because another thread may have held the allocator's lock.
[[noreturn]] void RunGuard(const GuardPlan& plan, int channel);

}  // namespace assent::ctl
