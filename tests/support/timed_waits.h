// Reads from /proc which clock each waiting thread uses, so that no test has to set the wall clock.
#pragma once

#include <linux/futex.h>
#include <sys/syscall.h>

#include <filesystem>
#include <fstream>
#include <string>

namespace assent::test_support {

struct TimedWaits {
  int by_wall_clock = 0;
  int others = 0;
};

// Counts the threads of this process that are in a futex wait with a timeout.
inline TimedWaits TimedWaitsNow() {
  TimedWaits waits;
  for (const auto& task : std::filesystem::directory_iterator("/proc/self/task")) {
    std::ifstream file(task.path() / "syscall");
    std::string number, address, operation, value, until;
    if (!(file >> number >> address >> operation >> value >> until)) continue;
    if (number != std::to_string(SYS_futex) || until == "0x0") continue;
    const bool wall = (std::stoul(operation, nullptr, 16) & FUTEX_CLOCK_REALTIME) != 0;
    ++(wall ? waits.by_wall_clock : waits.others);
  }
  return waits;
}

}  // namespace assent::test_support
