#include "coordinator/server/cluster/member_guard.h"

#include <string>

namespace assent::coordinator {

std::optional<Status> WhyNotRemove(const txlog::GroupProgress& group, uint64_t member) {
  size_t left = 0;
  size_t answer = 0;
  std::string silent;
  for (const txlog::MemberProgress& progress : group.members) {
    if (!progress.member.voter || progress.member.id == member) continue;
    ++left;
    // A new leader assumes that all members are reachable until they have had time to respond.
    if (progress.reachable && progress.match_index > 0) {
      ++answer;
    } else {
      silent += (silent.empty() ? "" : ", ") + std::to_string(progress.member.id);
    }
  }
  const size_t majority = left / 2 + 1;
  // If no voter responds, this node is not the leader, and the log reports that.
  if (answer == 0 || answer >= majority) return std::nullopt;
  return FailedPrecondition(
      "without member " + std::to_string(member) + " only " + std::to_string(answer) + " of " +
      std::to_string(left) + " voters would be reachable, and " + std::to_string(majority) +
      " are needed for a quorum: first start member " + silent +
      " or remove it; with --force, nothing commits until a quorum is restored");
}

}  // namespace assent::coordinator
