#include "client/internal/transport/agent_choice.h"

#include <algorithm>
#include <chrono>
#include <tuple>

#include "base/rpc/connect_hint.h"

namespace assent::client::internal {

Refusal RefusalOf(const grpc::Status& answer, bool names_gid) {
  if (answer.ok()) return Refusal::kNone;
  const Failure failure = ToFailure(answer, "");
  const Code code = failure.status.code();
  const v1::Reason reason = failure.reason;
  if (code == Code::kUnavailable) {
    if (!failure.answered && rpc::NeverConnected(answer.error_message()))
      return Refusal::kNeverSent;
    // Without a reason it is not a refusal: a stopping agent returns that for running work too.
    if (reason == v1::REASON_DATABASE || reason == v1::REASON_NOT_LEADER)
      return Refusal::kUnavailable;
  } else if (code == Code::kNotFound) {
    if (reason == v1::REASON_UNKNOWN_RESOURCE) return Refusal::kUnknownResource;
    if (reason == v1::REASON_BRANCH_LOST) return Refusal::kNotHolder;
  } else if (code == Code::kFailedPrecondition) {
    if (reason == v1::REASON_DATABASE) return Refusal::kMisconfigured;
    if (reason == v1::REASON_NOT_ACTIVE && names_gid) return Refusal::kNotHolder;
  } else if (code == Code::kResourceExhausted && reason == v1::REASON_LIMIT) {
    return Refusal::kBusy;
  }
  return Refusal::kNone;
}

std::vector<size_t> AgentChoice::Candidates(const std::string& resource) {
  const MonotonicTime now = members_.front()->clock().Now();
  // Copied, because use counts may change during the sort.
  std::vector<std::tuple<MonotonicTime, int64_t, size_t>> ranks;
  std::vector<size_t> order;
  MutexLock lock(mutex_);
  std::erase_if(avoided_until_, [&](const auto& entry) { return entry.second <= now; });
  for (size_t at = 0; at < members_.size(); ++at) {
    const auto avoided = avoided_until_.find({resource, members_[at].get()});
    ranks.emplace_back(avoided == avoided_until_.end() ? now : avoided->second,
                       members_[at].use_count(), (at + turn_) % members_.size());
    order.push_back(at);
  }
  ++turn_;
  std::ranges::sort(order, {}, [&](size_t at) { return ranks[at]; });
  return order;
}

void AgentChoice::Prefer(const std::string& resource, const AgentImpl& agent) {
  MutexLock lock(mutex_);
  avoided_until_.erase({resource, &agent});
}

void AgentChoice::Avoid(const std::string& resource, const AgentImpl& agent, Refusal why) {
  constexpr std::chrono::seconds kShort{2};
  constexpr std::chrono::seconds kLong{30};
  const bool brief = why == Refusal::kBusy || why == Refusal::kNeverSent;
  const MonotonicTime until = agent.clock().Now() + (brief ? kShort : kLong);
  MutexLock lock(mutex_);
  avoided_until_[{resource, &agent}] = until;
}

}  // namespace assent::client::internal
