// Checks that memory and the log on disk stay bounded under full load with a failed follower.
#pragma once

#include <chrono>

namespace assent::bench {

// Three nodes, 512 entries in flight for `length`, one follower stopped (SIGSTOP) for the first
// half and killed for the second; the log is compacted as it grows. Prints each live node's memory
// and disk usage every few seconds, and stops at the first interval without load or beyond a bound
// (log_soak.cc). Returns the exit status: 0 if there was no such interval.
int SoakLog(std::chrono::duration<double, std::ratio<60>> length);

}  // namespace assent::bench
