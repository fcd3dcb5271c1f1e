// BranchService for applications and VoterService for other agents, over gRPC. Thread-safe; the
// callbacks never block.
#pragma once

#include "assent/v1/branch_service.grpc.pb.h"
#include "assent/v1/voter_service.grpc.pb.h"
#include "participant-agent/server/api/admission.h"

namespace assent::agent {

class BranchServiceImpl final : public v1::BranchService::CallbackService {
 public:
  explicit BranchServiceImpl(Gate gate) : gate_(gate) {}

  grpc::ServerUnaryReactor* Open(grpc::CallbackServerContext* context,
                                 const v1::OpenRequest* request, v1::OpenReply* reply) override;
  grpc::ServerUnaryReactor* Execute(grpc::CallbackServerContext* context,
                                    const v1::ExecuteRequest* request,
                                    v1::ExecuteReply* reply) override;
  grpc::ServerWriteReactor<v1::ExecutePart>* ExecuteStream(
      grpc::CallbackServerContext* context, const v1::ExecuteRequest* request) override;
  grpc::ServerUnaryReactor* Enlist(grpc::CallbackServerContext* context,
                                   const v1::EnlistRequest* request,
                                   v1::EnlistReply* reply) override;
  grpc::ServerUnaryReactor* Vote(grpc::CallbackServerContext* context,
                                 const v1::VoteRequest* request, v1::VoteReply* reply) override;

 private:
  const Gate gate_;
};

class VoterServiceImpl final : public v1::VoterService::CallbackService {
 public:
  explicit VoterServiceImpl(Gate gate) : gate_(gate) {}

  grpc::ServerUnaryReactor* Ask(grpc::CallbackServerContext* context,
                                const v1::AskVotersRequest* request,
                                v1::AskVotersReply* reply) override;

 private:
  const Gate gate_;
};

}  // namespace assent::agent
