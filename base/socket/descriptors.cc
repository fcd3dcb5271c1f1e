#include "base/socket/descriptors.h"

#include <sys/resource.h>

#include <algorithm>

namespace assent::net {

void RaiseDescriptorLimit() {
  rlimit files{};
  if (getrlimit(RLIMIT_NOFILE, &files) != 0) return;
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);
}

DescriptorBudget BudgetAt(int accepted) {
  constexpr size_t kReserveMax = 1'024;
  constexpr size_t kWaitingMin = 16;
  constexpr size_t kWaitingMax = 2'048;
  rlimit files{};
  getrlimit(RLIMIT_NOFILE, &files);  // Not cached: prlimit(1) can change it.
  const size_t limit = files.rlim_cur;
  const auto used = static_cast<size_t>(accepted);
  const bool reserved = used >= limit - std::min(limit / 6, kReserveMax);
  return {.plentiful = used < limit / 8,
          .reserved = reserved,
          .waiting_max = reserved ? kWaitingMin : std::clamp(limit / 8, kWaitingMin, kWaitingMax)};
}

}  // namespace assent::net
