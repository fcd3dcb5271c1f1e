#include "client/internal/agent_set.h"

#include <algorithm>
#include <chrono>
#include <tuple>
#include <utility>

namespace assent::client::internal {
namespace {

constexpr std::chrono::seconds kPassedOver{2};
// For a connection that was never used, or was lost.
constexpr milliseconds kConnectWithin{500};
// While none can be reached.
constexpr milliseconds kLookAgain{20};

// Waits while it is being connected.
bool IsConnected(AgentImpl& agent, milliseconds within) {
  if (agent.Direct() != nullptr) return true;
  const std::shared_ptr<const AgentImpl::Grpc> by = agent.ByGrpc();
  grpc::Channel& channel = *by->channel;
  const auto until = GrpcDeadline(within);
  while (true) {
    const grpc_connectivity_state state = channel.GetState(/*try_to_connect=*/true);
    if (state == GRPC_CHANNEL_READY) return true;
    if (state == GRPC_CHANNEL_TRANSIENT_FAILURE) return false;
    if (!channel.WaitForStateChange(state, until)) return false;
  }
}

}  // namespace

bool RefusesForNow(const grpc::Status& answer) {
  if (answer.error_code() != grpc::StatusCode::RESOURCE_EXHAUSTED) return false;
  return ToFailure(answer, "").answered;
}

AgentSet::AgentSet(std::vector<Member> members)
    : members_(std::move(members)), passed_over_until_(members_.size()) {}

std::shared_ptr<AgentImpl> AgentSet::Choose() {
  if (members_.size() == 1) return members_.front();
  // A request must not be sent to an agent that is gone: nobody could tell whether it was heard.
  const std::vector<size_t> order = InOrder();
  for (const size_t at : order) {
    if (IsConnected(*members_[at], clock().RealTimeout(kConnectWithin))) return members_[at];
    PassOver(*members_[at]);
  }
  // All are gone, or come back just now: the first that does.
  // The loop waits only on sockets, so it runs on the real clock.
  const MonotonicTime until = std::chrono::steady_clock::now() + first().options().retry_for;
  while (std::chrono::steady_clock::now() < until) {
    for (const size_t at : order) {
      if (IsConnected(*members_[at], kLookAgain)) return members_[at];
      const auto soon = GrpcDeadline(kLookAgain);
      members_[at]->ByGrpc()->channel->WaitForStateChange(GRPC_CHANNEL_TRANSIENT_FAILURE, soon);
    }
  }
  return members_[order.front()];
}

std::vector<size_t> AgentSet::InOrder() {
  size_t first = 0;
  std::vector<MonotonicTime> passed_over_until;
  {
    MutexLock lock(mutex_);
    first = turn_++;
    passed_over_until = passed_over_until_;
  }
  const MonotonicTime now = clock().Now();
  std::vector<size_t> order(members_.size());
  for (size_t i = 0; i < order.size(); ++i) order[i] = i;
  std::ranges::sort(order, {}, [&](size_t at) {
    const size_t turn = (at + first) % members_.size();
    // Each branch that an agent holds shares it.
    return std::tuple(passed_over_until[at] > now, members_[at].use_count(), turn);
  });
  return order;
}

void AgentSet::PassOver(const AgentImpl& agent) {
  MutexLock lock(mutex_);
  for (size_t i = 0; i < members_.size(); ++i) {
    if (members_[i].get() != &agent) continue;
    passed_over_until_[i] = clock().Now() + kPassedOver;
  }
}

}  // namespace assent::client::internal
