#include "coordinator/server/monitoring/group_metrics.h"

#include <algorithm>
#include <string>

namespace assent::coordinator {

void GroupMetrics::Take(const txlog::GroupProgress& progress, uint64_t node) {
  const bool leads = std::any_of(
      progress.members.begin(), progress.members.end(),
      [node](const auto& member) { return member.member.id == node && member.reachable; });
  int64_t all = 0;
  int64_t reachable = 0;
  for (const txlog::MemberProgress& one : progress.members) {
    if (one.member.voter) {
      ++all;
      if (leads && one.reachable) ++reachable;
    }
    if (one.member.id == node) continue;
    const txlog::Index behind =
        progress.last_index - std::min(progress.last_index, one.match_index);
    lag.Of(std::to_string(one.member.id)).Set(leads ? static_cast<int64_t>(behind) : 0);
  }
  // Reset the lag of removed members.
  lag.ForEach([&](const std::string& label, int64_t behind) {
    const bool member =
        std::any_of(progress.members.begin(), progress.members.end(),
                    [&](const auto& one) { return std::to_string(one.member.id) == label; });
    if (!member && behind != 0) lag.Of(label).Set(0);
  });
  voters.Set(all);
  voters_reachable.Set(reachable);
}

}  // namespace assent::coordinator
