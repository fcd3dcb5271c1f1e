// Shares the process's file descriptors between its ports, so that slow connections to one port
// cannot starve the other ports, the log or the database sessions.
#pragma once

#include <cstddef>

namespace assent::net {

// Raises the soft limit on open files to the hard limit.
void RaiseDescriptorLimit();

struct DescriptorBudget {
  bool plentiful = false;  // Less than an eighth of the descriptors are in use.
  bool reserved = false;   // The rest is kept for files, databases, peers and HTTP.
  // How many connections a port may keep that have not sent a request. It closes the oldest.
  size_t waiting_max = 0;
};

// `accepted` is a new descriptor. The kernel assigns the lowest free number, so at least that many
// are in use.
DescriptorBudget BudgetAt(int accepted);

}  // namespace assent::net
