// The agents that serve the same resources: each branch goes to one of them.
#pragma once

#include <grpcpp/grpcpp.h>

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "client/internal/agent_choice.h"
#include "client/internal/agent_impl.h"

namespace assent::client::internal {

// The first call of a branch.
struct FirstCall {
  std::string doing;
  std::string resource;
  Deadline deadline;
  // On success, the agent that has served the call.
  AgentChoice::Member agent;
  // The result of an attempt that the caller has already made at `agent`.
  std::optional<grpc::Status> tried;
};

// Thread-safe.
class AgentSet {
 public:
  using Member = AgentChoice::Member;

  explicit AgentSet(std::vector<Member> members) : choice_(std::move(members)) {}

  // The first candidate that is not still connecting after a short wait.
  Member Choose(const std::string& resource);

  // As AgentImpl::Call, at each candidate in turn until one does not refuse.
  template <typename Request, typename Reply>
  std::optional<FailedCall> Call(FirstCall& call, AgentImpl::Method<Request, Reply> method,
                                 const Request& request, Reply* reply);

  // As Call, and what its failure means for the transaction.
  template <typename Request, typename Reply>
  std::optional<WorkFailure> Work(FirstCall& call, AgentImpl::Method<Request, Reply> method,
                                  const Request& request, Reply* reply) {
    auto failed = Call(call, method, request, reply);
    if (!failed) return std::nullopt;
    return Read(*failed, first().options().retry_for);
  }

  const AgentImpl& first() const { return *choice_.members().front(); }

 private:
  // Makes attempts until one is not refused, and leaves that one in `call`. Otherwise returns the
  // highest refusal.
  std::optional<Failure> Search(FirstCall& call, bool names_gid,
                                const std::function<grpc::Status(AgentImpl&)>& attempt);
  // Notes the result of an attempt that was not refused. Returns whether it is unclear.
  bool Note(const FirstCall& call, const grpc::Status& answer);

  AgentChoice choice_;
};

template <typename Request, typename Reply>
std::optional<FailedCall> AgentSet::Call(FirstCall& call, AgentImpl::Method<Request, Reply> method,
                                         const Request& request, Reply* reply) {
  bool unclear = false;
  // AgentImpl rejects an oversized request.
  if (choice_.members().size() > 1 && request.ByteSizeLong() <= AgentImpl::kRequestBytesMax) {
    bool names_gid = false;
    if constexpr (requires { request.gid(); }) names_gid = !request.gid().empty();
    auto refusal = Search(call, names_gid, [&](AgentImpl& agent) {
      return agent.Try(method, request, reply, call.deadline);
    });
    if (refusal) return FailedCall{.last = *std::move(refusal)};
    unclear = call.tried && Note(call, *call.tried);
  } else if (!call.tried) {
    call.agent = choice_.members().front();
  }
  auto failed = call.agent->Call(call.doing, method, request, reply, call.deadline,
                                 call.tried ? &*call.tried : nullptr);
  if (failed && unclear) {
    failed->unclear = true;
    choice_.Avoid(call.resource, *call.agent, Refusal::kNone);  // Retries may outlast the period.
  }
  return failed;
}

}  // namespace assent::client::internal
