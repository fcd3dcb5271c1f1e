#include "participant-agent/server/api/voter_service.h"

#include <string>
#include <utility>
#include <vector>

#include "base/rpc/status.h"
#include "link/voter_wire.h"

namespace assent::agent {

grpc::ServerUnaryReactor* VoterServiceImpl::Ask(grpc::CallbackServerContext* context,
                                                const v1::AskVotersRequest* request,
                                                v1::AskVotersReply* reply) {
  grpc::ServerUnaryReactor* reactor = context->DefaultReactor();
  std::vector<link::VoterAsked> asks;
  asks.reserve(static_cast<size_t>(request->requests_size()));
  for (const v1::VoterRequest& one : request->requests()) {
    Result<link::VoterAsked> asked = link::FromProto(one);
    if (!asked.ok()) {
      reactor->Finish(rpc::ToGrpc(asked.status()));
      return reactor;
    }
    asked->enlisted_in = 0;  // Only the coordinator that leads knows it.
    asks.push_back(*std::move(asked));
  }
  auto answer = [reactor, reply](const std::vector<link::VoterReplied>& replies) {
    for (const link::VoterReplied& one : replies) link::Fill(one, reply->add_answers());
    reactor->Finish(grpc::Status::OK);
  };
  if (!driver_.TryPost(VotersAsked{.asks = std::move(asks), .reply = std::move(answer)})) {
    reactor->Finish(rpc::ToGrpc(Unavailable("the agent is busy or stopping: ask again")));
  }
  return reactor;
}

}  // namespace assent::agent
