// The door for operators; as transaction_service.h.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <utility>

#include "assent/v1/admin_service.grpc.pb.h"
#include "coordinator/server/api/backup_stream.h"
#include "coordinator/server/driver/drivers.h"

namespace assent::coordinator {

class AdminService final : public v1::AdminService::CallbackService {
 public:
  // `api_address` is GetStatusReply's. `tell_node` adds how the log and the machine are;
  // thread-safe, and does not block. So is `metrics`, which gives the text of the page.
  AdminService(Drivers& drivers, uint64_t node, std::string api_address,
               std::function<void(v1::GetStatusReply*)> tell_node,
               std::function<std::string()> metrics)
      : drivers_(drivers),
        node_(node),
        api_address_(std::move(api_address)),
        tell_node_(std::move(tell_node)),
        metrics_(std::move(metrics)),
        started_(std::chrono::steady_clock::now()) {}

  grpc::ServerUnaryReactor* GetStatus(grpc::CallbackServerContext* context,
                                      const v1::GetStatusRequest* request,
                                      v1::GetStatusReply* reply) override;
  grpc::ServerUnaryReactor* Forget(grpc::CallbackServerContext* context,
                                   const v1::ForgetRequest* request,
                                   v1::ForgetReply* reply) override;
  grpc::ServerUnaryReactor* ListInDoubt(grpc::CallbackServerContext* context,
                                        const v1::ListInDoubtRequest* request,
                                        v1::ListInDoubtReply* reply) override;
  grpc::ServerUnaryReactor* ListOrphans(grpc::CallbackServerContext* context,
                                        const v1::ListOrphansRequest* request,
                                        v1::ListOrphansReply* reply) override;
  grpc::ServerUnaryReactor* Resolve(grpc::CallbackServerContext* context,
                                    const v1::ResolveRequest* request,
                                    v1::ResolveReply* reply) override;
  grpc::ServerUnaryReactor* EndTransaction(grpc::CallbackServerContext* context,
                                           const v1::EndTransactionRequest* request,
                                           v1::RollbackReply* reply) override;
  grpc::ServerUnaryReactor* Pause(grpc::CallbackServerContext* context,
                                  const v1::PauseRequest* request, v1::PauseReply* reply) override;
  grpc::ServerUnaryReactor* Resume(grpc::CallbackServerContext* context,
                                   const v1::ResumeRequest* request,
                                   v1::ResumeReply* reply) override;
  grpc::ServerUnaryReactor* DrainAgent(grpc::CallbackServerContext* context,
                                       const v1::DrainAgentRequest* request,
                                       v1::DrainAgentReply* reply) override;
  grpc::ServerUnaryReactor* BackupPoint(grpc::CallbackServerContext* context,
                                        const v1::BackupPointRequest* request,
                                        v1::BackupPointReply* reply) override;
  grpc::ServerUnaryReactor* Ask(grpc::CallbackServerContext* context, const v1::AskRequest* request,
                                v1::AskReply* reply) override;
  grpc::ServerUnaryReactor* ListActs(grpc::CallbackServerContext* context,
                                     const v1::ListActsRequest* request,
                                     v1::ListActsReply* reply) override;
  grpc::ServerUnaryReactor* Examine(grpc::CallbackServerContext* context,
                                    const v1::ExamineRequest* request,
                                    v1::ExamineReply* reply) override;
  grpc::ServerUnaryReactor* InitResource(grpc::CallbackServerContext* context,
                                         const v1::InitResourceRequest* request,
                                         v1::ExamineReply* reply) override;
  grpc::ServerUnaryReactor* ListResources(grpc::CallbackServerContext* context,
                                          const v1::ListResourcesRequest* request,
                                          v1::ListResourcesReply* reply) override;
  grpc::ServerUnaryReactor* RemoveResource(grpc::CallbackServerContext* context,
                                           const v1::RemoveResourceRequest* request,
                                           v1::RemoveResourceReply* reply) override;
  grpc::ServerUnaryReactor* ConfirmResources(grpc::CallbackServerContext* context,
                                             const v1::ConfirmResourcesRequest* request,
                                             v1::ConfirmResourcesReply* reply) override;
  grpc::ServerUnaryReactor* ListMembers(grpc::CallbackServerContext* context,
                                        const v1::ListMembersRequest* request,
                                        v1::ListMembersReply* reply) override;
  grpc::ServerUnaryReactor* AddMember(grpc::CallbackServerContext* context,
                                      const v1::AddMemberRequest* request,
                                      v1::AddMemberReply* reply) override;
  grpc::ServerUnaryReactor* PromoteMember(grpc::CallbackServerContext* context,
                                          const v1::PromoteMemberRequest* request,
                                          v1::PromoteMemberReply* reply) override;
  grpc::ServerUnaryReactor* RemoveMember(grpc::CallbackServerContext* context,
                                         const v1::RemoveMemberRequest* request,
                                         v1::RemoveMemberReply* reply) override;
  grpc::ServerUnaryReactor* TransferLeadership(grpc::CallbackServerContext* context,
                                               const v1::TransferLeadershipRequest* request,
                                               v1::TransferLeadershipReply* reply) override;
  grpc::ServerUnaryReactor* SetGroups(grpc::CallbackServerContext* context,
                                      const v1::SetGroupsRequest* request,
                                      v1::SetGroupsReply* reply) override;
  grpc::ServerWriteReactor<v1::BackupChunk>* Backup(grpc::CallbackServerContext* context,
                                                    const v1::BackupRequest* request) override;
  grpc::ServerUnaryReactor* GetMetrics(grpc::CallbackServerContext* context,
                                       const v1::GetMetricsRequest* request,
                                       v1::GetMetricsReply* reply) override;

 private:
  Drivers& drivers_;
  const uint64_t node_;
  const std::string api_address_;
  const std::function<void(v1::GetStatusReply*)> tell_node_;
  const std::function<std::string()> metrics_;
  const std::chrono::steady_clock::time_point started_;
  BackupSlot backups_;
};

}  // namespace assent::coordinator
