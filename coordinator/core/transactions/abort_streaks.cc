#include "coordinator/core/transactions/abort_streaks.h"

namespace assent::coordinator {

void AbortStreaks::Aborted(const std::string& resource, const Gtrid& gtrid, AbortCause cause,
                           MonotonicTime now) {
  Streak& streak = streaks_[resource];
  if (streak.aborts == 0 || now > streak.last + kGapMax) streak = {.first = now};
  if (streak.gtrid != gtrid) ++streak.aborts;  // It may have several branches here.
  streak.last = now;
  streak.gtrid = gtrid;
  streak.cause = cause;
}

std::optional<AbortCause> AbortStreaks::Failing(const std::string& resource,
                                                MonotonicTime now) const {
  const auto found = streaks_.find(resource);
  if (found == streaks_.end()) return std::nullopt;
  const Streak& streak = found->second;
  const bool failing = streak.aborts >= kAbortsMin && streak.last >= streak.first + kDurationMin &&
                       now <= streak.last + kGapMax;
  return failing ? std::optional(streak.cause) : std::nullopt;
}

}  // namespace assent::coordinator
