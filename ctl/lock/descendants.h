// Finds the descendants of this process in /proc. Allocates nothing, so it is safe after fork.
#pragma once

#include <sys/types.h>

#include <span>

namespace assent::ctl {

// Includes zombies. Leaves out the processes in `spared` and their descendants. The result is valid
// until the next call. It is empty if /proc does not show this process's PID namespace.
std::span<const pid_t> FindDescendants(std::span<const pid_t> spared = {});

bool HasChildren();

}  // namespace assent::ctl
