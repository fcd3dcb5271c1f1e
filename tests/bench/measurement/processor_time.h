// Processor time by program, from /proc.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <string>

#include "base/status.h"
#include "tests/bench/measurement/figures.h"
#include "tests/bench/transfer-src/house.h"

namespace assent::bench {

// Microseconds of processor time, in user and in kernel mode, that the client, assentd, each
// agent and each database (with all of its processes) have used since they started. In the kernel's
// ticks, usually of 10 ms. NOT_FOUND: a process is gone.
Result<Figures> ReadProcessorTime(const House& house, pid_t client);

// The CPU time of a JVM's JIT compiler threads; 0 for any other process.
std::chrono::milliseconds ReadCompilerTime(pid_t jvm);

// The ticks in /proc/PID/stat: those of the process with all its threads, and those of its children
// that were waited for. INVALID_ARGUMENT: the text is malformed.
struct Ticks {
  long own = 0;
  long ended_children = 0;
};
Result<Ticks> ParseStat(const std::string& stat);

}  // namespace assent::bench
