// Named locks, for those who call over gRPC or HTTP. libassent's calls come over the stream of
// TransactionService.
#pragma once

#include "assent/v1/lock_service.grpc.pb.h"
#include "coordinator/server/driver/driver.h"

namespace assent::coordinator {

class LockService final : public v1::LockService::CallbackService {
 public:
  // `driver` must outlive this object, and it the gRPC server.
  explicit LockService(Driver& driver) : driver_(driver) {}

  grpc::ServerUnaryReactor* AcquireLock(grpc::CallbackServerContext* context,
                                        const v1::AcquireLockRequest* request,
                                        v1::AcquireLockReply* reply) override;
  grpc::ServerUnaryReactor* ReleaseLock(grpc::CallbackServerContext* context,
                                        const v1::ReleaseLockRequest* request,
                                        v1::ReleaseLockReply* reply) override;
  grpc::ServerUnaryReactor* RenewLease(grpc::CallbackServerContext* context,
                                       const v1::RenewLeaseRequest* request,
                                       v1::RenewLeaseReply* reply) override;
  grpc::ServerUnaryReactor* CheckLock(grpc::CallbackServerContext* context,
                                      const v1::CheckLockRequest* request,
                                      v1::CheckLockReply* reply) override;
  grpc::ServerUnaryReactor* WatchLock(grpc::CallbackServerContext* context,
                                      const v1::WatchLockRequest* request,
                                      v1::WatchLockReply* reply) override;
  grpc::ServerUnaryReactor* ListLocks(grpc::CallbackServerContext* context,
                                      const v1::ListLocksRequest* request,
                                      v1::ListLocksReply* reply) override;

 private:
  Driver& driver_;
};

}  // namespace assent::coordinator
