#include "client/internal/agent_set.h"

#include <algorithm>
#include <map>

#include "base/rpc/dial.h"

namespace assent::client::internal {
namespace {

// For a connection that was never used, or was lost.
constexpr milliseconds kConnectWithin{500};
constexpr milliseconds kReconnectPoll{20};

struct Refused {
  Refusal why = Refusal::kNone;
  Failure failure;
};
using RefusedBy = std::map<AgentImpl*, Refused>;

// False if a call would have to wait for its connection.
bool IsDialled(AgentImpl& agent) {
  return agent.Direct() != nullptr ||
         rpc::IsDialled(*agent.ByGrpc()->channel, agent.clock().RealTimeout(kConnectWithin));
}

// The highest refusal, with the messages of all.
Refused Summarize(const RefusedBy& refused) {
  const auto highest =
      std::ranges::max_element(refused, {}, [](const auto& one) { return one.second.why; });
  Refused summary = highest->second;
  std::string message = summary.failure.status.message();
  for (const auto& [agent, other] : refused) {
    if (agent != highest->first) message += "; " + other.failure.status.message();
  }
  summary.failure.status = Status(summary.failure.status.code(), message);
  return summary;
}

// gRPC completes a connection promptly only while a thread waits on its channel.
void PollUnreachable(const RefusedBy& refused) {
  for (const auto& [agent, one] : refused) {
    if (one.why != Refusal::kNeverSent) continue;
    agent->ByGrpc()->channel->WaitForStateChange(GRPC_CHANNEL_TRANSIENT_FAILURE,
                                                 GrpcDeadline(kReconnectPoll));
  }
}

}  // namespace

AgentSet::Member AgentSet::Choose(const std::string& resource) {
  const std::vector<Member>& members = choice_.members();
  if (members.size() == 1) return members.front();
  for (const size_t at : choice_.Candidates(resource)) {
    if (IsDialled(*members[at])) return members[at];
    choice_.Avoid(resource, *members[at], Refusal::kNeverSent);
  }
  return members.front();
}

std::optional<Failure> AgentSet::Search(FirstCall& call, bool names_gid,
                                        const std::function<grpc::Status(AgentImpl&)>& attempt) {
  RefusedBy refused;
  const auto is_refused = [&] {
    const Refusal why = call.tried ? RefusalOf(*call.tried, names_gid) : Refusal::kNeverSent;
    if (why == Refusal::kNone) return false;
    const grpc::Status answer =
        call.tried.value_or(grpc::Status(grpc::UNAVAILABLE, "no connection within the timeout"));
    refused[call.agent.get()] = {
        why, ToFailure(answer, call.doing + " at agent " + call.agent->options().endpoint)};
    choice_.Avoid(call.resource, *call.agent, why);
    return true;
  };
  if (call.tried && !is_refused()) return std::nullopt;
  for (AgentImpl::Tries tries;;) {
    for (const size_t at : choice_.Candidates(call.resource)) {
      call.agent = choice_.members()[at];
      const auto last = refused.find(call.agent.get());
      if (last != refused.end() && last->second.why == Refusal::kUnknownResource) continue;
      call.tried.reset();
      if (IsDialled(*call.agent)) call.tried = attempt(*call.agent);
      if (!is_refused()) return std::nullopt;
    }
    const Refused highest = Summarize(refused);
    if (!IsTransient(highest.why) || !first().TryAgain(highest.failure, call.deadline, &tries))
      return highest.failure;
    PollUnreachable(refused);
  }
}

bool AgentSet::Note(const FirstCall& call, const grpc::Status& answer) {
  if (answer.ok()) {
    choice_.Prefer(call.resource, *call.agent);
    return false;
  }
  const Failure failure = ToFailure(answer, "");
  const bool unclear = !failure.answered || IsPassing(failure);
  if (unclear || failure.status.code() == Code::kAborted)
    choice_.Avoid(call.resource, *call.agent, Refusal::kNone);
  return unclear;
}

}  // namespace assent::client::internal
