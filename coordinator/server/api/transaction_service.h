// What clients call. Runs on gRPC's few callback threads: checks the request, posts it to the
// driver, and returns; the driver's thread finishes the call.
#pragma once

#include <memory>
#include <set>

#include "assent/v1/transaction_service.grpc.pb.h"
#include "base/mutex.h"
#include "coordinator/server/api/client_stream.h"
#include "coordinator/server/driver/drivers.h"

namespace assent::coordinator {

class TransactionService final : public v1::TransactionService::CallbackService {
 public:
  // `drivers` must outlive this object, and it the gRPC server.
  explicit TransactionService(Drivers& drivers);

  grpc::ServerUnaryReactor* Begin(grpc::CallbackServerContext* context,
                                  const v1::BeginRequest* request, v1::BeginReply* reply) override;
  grpc::ServerUnaryReactor* Commit(grpc::CallbackServerContext* context,
                                   const v1::CommitRequest* request,
                                   v1::CommitReply* reply) override;
  grpc::ServerUnaryReactor* Rollback(grpc::CallbackServerContext* context,
                                     const v1::RollbackRequest* request,
                                     v1::RollbackReply* reply) override;
  grpc::ServerUnaryReactor* StartJoin(grpc::CallbackServerContext* context,
                                      const v1::StartJoinRequest* request,
                                      v1::StartJoinReply* reply) override;
  grpc::ServerUnaryReactor* FinishJoin(grpc::CallbackServerContext* context,
                                       const v1::FinishJoinRequest* request,
                                       v1::FinishJoinReply* reply) override;
  grpc::ServerUnaryReactor* Get(grpc::CallbackServerContext* context, const v1::GetRequest* request,
                                v1::GetReply* reply) override;
  grpc::ServerUnaryReactor* ReportFinished(grpc::CallbackServerContext* context,
                                           const v1::ReportFinishedRequest* request,
                                           v1::ReportFinishedReply* reply) override;
  grpc::ServerUnaryReactor* List(grpc::CallbackServerContext* context,
                                 const v1::ListRequest* request, v1::ListReply* reply) override;
  grpc::ServerUnaryReactor* ListPast(grpc::CallbackServerContext* context,
                                     const v1::ListPastRequest* request,
                                     v1::ListPastReply* reply) override;
  grpc::ServerWriteReactor<v1::AttendReply>* Attend(grpc::CallbackServerContext* context,
                                                    const v1::AttendRequest* request) override;

  // Ends the streams of clients, once the drivers have answered their calls.
  void CloseStreams() EXCLUDES(mutex_);

 private:
  // Serves Converse.
  ClientStream* OpenStream(grpc::CallbackServerContext* context) EXCLUDES(mutex_);

  Drivers& drivers_;
  Mutex mutex_;
  bool closed_ GUARDED_BY(mutex_) = false;
  std::set<std::shared_ptr<ClientStream>> streams_ GUARDED_BY(mutex_);  // Shared with gRPC.
};

}  // namespace assent::coordinator
