#include "client/internal/transport/agent_set.h"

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

AgentChoice::Member FirstDialled(AgentChoice& choice, const std::string& resource) {
  const std::vector<AgentChoice::Member>& members = choice.members();
  if (members.size() == 1) return members.front();
  for (const size_t at : choice.Candidates(resource)) {
    if (IsDialled(*members[at])) return members[at];
    choice.Avoid(resource, *members[at], Refusal::kNeverSent);
  }
  return members.front();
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

std::optional<Failure> AgentSet::Locate(FirstCall& call, AgentImpl::Tries* tries) {
  for (;;) {
    AgentDirectory::Entry found =
        directory_ ? directory_->Find(call.resource, call.deadline) : configured_;
    if (found.ok()) {
      call.choice = *std::move(found);
      return std::nullopt;
    }
    Failure failure{.status = {found.status().code(), call.doing + ": " + found.status().message()},
                    .answered = true};
    if (failure.status.code() == Code::kNotFound) failure.reason = v1::REASON_UNKNOWN_RESOURCE;
    if (!tries->Again(failure, call.deadline, options().retry_for, directory_->clock()))
      return failure;
  }
}

std::optional<WorkFailure> AgentSet::Choose(FirstCall& call) {
  AgentImpl::Tries tries;
  if (auto failure = Locate(call, &tries))
    return Read({.last = *std::move(failure)}, options().retry_for);
  call.agent = FirstDialled(*call.choice, call.resource);
  return std::nullopt;
}

std::optional<Failure> AgentSet::Search(FirstCall& call, bool names_gid, AgentImpl::Tries* tries,
                                        const std::function<grpc::Status(AgentImpl&)>& attempt) {
  RefusedBy refused;
  const auto is_refused = [&] {
    const Refusal why = call.tried ? RefusalOf(*call.tried, names_gid) : Refusal::kNeverSent;
    if (why == Refusal::kNone) return false;
    const grpc::Status answer =
        call.tried.value_or(grpc::Status(grpc::UNAVAILABLE, "no connection within the timeout"));
    refused[call.agent.get()] = {
        why, ToFailure(answer, call.doing + " at agent " + call.agent->options().endpoint)};
    call.choice->Avoid(call.resource, *call.agent, why);
    return true;
  };
  if (call.tried && !is_refused()) return std::nullopt;
  for (;;) {
    for (const size_t at : call.choice->Candidates(call.resource)) {
      call.agent = call.choice->members()[at];
      const auto last = refused.find(call.agent.get());
      if (last != refused.end() && last->second.why == Refusal::kUnknownResource) continue;
      call.tried.reset();
      if (IsDialled(*call.agent)) call.tried = attempt(*call.agent);
      if (!is_refused()) return std::nullopt;
    }
    const Refused highest = Summarize(refused);
    if (directory_ && call.deadline.Remaining() > milliseconds(0)) {
      const AgentDirectory::Entry fresh = directory_->Refresh(call.resource, call.deadline);
      if (!fresh.ok() || *fresh != call.choice) {
        refused.clear();
        if (auto failure = Locate(call, tries)) return failure;
        continue;
      }
    }
    if (!IsTransient(highest.why) || !call.agent->TryAgain(highest.failure, call.deadline, tries))
      return highest.failure;
    PollUnreachable(refused);
  }
}

bool AgentSet::Note(const FirstCall& call, const grpc::Status& answer) {
  if (answer.ok()) {
    call.choice->Prefer(call.resource, *call.agent);
    return false;
  }
  const Failure failure = ToFailure(answer, "");
  const bool unclear = !failure.answered || IsPassing(failure);
  if (unclear || failure.status.code() == Code::kAborted)
    call.choice->Avoid(call.resource, *call.agent, Refusal::kNone);
  return unclear;
}

}  // namespace assent::client::internal
