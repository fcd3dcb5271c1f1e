#include "participant-agent/server/api/grpc_services.h"

#include <utility>

#include "base/rpc/caller.h"
#include "participant-agent/server/api/proto_convert.h"
#include "participant-agent/server/api/row_writer.h"

namespace assent::agent {
namespace {

class UnaryReactor final : public grpc::ServerUnaryReactor {
 public:
  ResultMemory::Share held;  // Until a large reply has been sent.
  void OnDone() override { delete this; }
};

void Submit(Gate gate, const grpc::CallbackServerContext& context, AgentCall call,
            Admission::Refuse refuse) {
  Admission admission(gate, std::move(refuse));
  admission.Admit({.client = [&context] { return rpc::ClientOf(context); },
                   .identity = rpc::IdentityOf(context, gate.guard.connections())},
                  std::move(call));
  admission.Flush();
}

// gRPC lets any thread finish a reactor, once.
template <typename T, typename Request, typename Proto>
grpc::ServerUnaryReactor* ServeUnary(Gate gate, const grpc::CallbackServerContext& context,
                                     const Request& request, Proto* reply) {
  auto* reactor = new UnaryReactor;
  auto finish = [reactor, reply](Answer<T> answer) {
    T* value = std::get_if<T>(&answer);
    if (value == nullptr) return reactor->Finish(ToGrpc(std::get<CallError>(answer)));
    if constexpr (requires { value->held; }) reactor->held = std::move(value->held);
    Fill(*value, reply);
    reactor->Finish(grpc::Status::OK);
  };
  Submit(gate, context, CallOf<Request, Reply<T>>{request, finish},
         [finish](uint64_t, const CallError& error) { finish(error); });
  return reactor;
}

}  // namespace

grpc::ServerUnaryReactor* BranchServiceImpl::Open(grpc::CallbackServerContext* context,
                                                  const v1::OpenRequest* request,
                                                  v1::OpenReply* reply) {
  return ServeUnary<OpenAnswer>(gate_, *context, *request, reply);
}

grpc::ServerUnaryReactor* BranchServiceImpl::Execute(grpc::CallbackServerContext* context,
                                                     const v1::ExecuteRequest* request,
                                                     v1::ExecuteReply* reply) {
  return ServeUnary<ExecuteAnswer>(gate_, *context, *request, reply);
}

grpc::ServerWriteReactor<v1::ExecutePart>* BranchServiceImpl::ExecuteStream(
    grpc::CallbackServerContext* context, const v1::ExecuteRequest* request) {
  const std::shared_ptr<RowWriter> writer = RowWriter::Begin();
  Submit(gate_, *context, StreamCall{*request, writer},
         [&writer](uint64_t, const CallError& error) { writer->Fail(error); });
  return writer.get();
}

grpc::ServerUnaryReactor* BranchServiceImpl::Enlist(grpc::CallbackServerContext* context,
                                                    const v1::EnlistRequest* request,
                                                    v1::EnlistReply* reply) {
  return ServeUnary<EnlistAnswer>(gate_, *context, *request, reply);
}

grpc::ServerUnaryReactor* BranchServiceImpl::Vote(grpc::CallbackServerContext* context,
                                                  const v1::VoteRequest* request,
                                                  v1::VoteReply* reply) {
  return ServeUnary<Verdict>(gate_, *context, *request, reply);
}

grpc::ServerUnaryReactor* VoterServiceImpl::Ask(grpc::CallbackServerContext* context,
                                                const v1::AskVotersRequest* request,
                                                v1::AskVotersReply* reply) {
  return ServeUnary<std::vector<link::VoterReplied>>(gate_, *context, *request, reply);
}

}  // namespace assent::agent
