#include "coordinator/server/api/lock_service.h"

#include <utility>

#include "coordinator/server/api/call.h"
#include "coordinator/server/locks/calls.h"

namespace assent::coordinator {
namespace {

template <typename Request, typename Proto>
grpc::ServerUnaryReactor* Serve(Driver& driver, grpc::CallbackServerContext* context,
                                const Request& request, Proto* reply) {
  auto* reactor = context->DefaultReactor();
  auto call = FromProto(request);
  if (!call.ok()) return Refuse(reactor, call.status());
  FinishWith(reactor, reply, &call->reply);
  return Forward(driver, reactor, *std::move(call));
}

// Reports a cancelled call to the driver, which then finishes it. Deletes itself.
class LockWaitReactor final : public grpc::ServerUnaryReactor {
 public:
  LockWaitReactor(Driver& driver, uint64_t caller) : driver_(driver), caller_(caller) {}

 private:
  // gRPC calls this only after the method has returned, so the event follows the call.
  void OnCancel() override { driver_.Post(LockCallerGone{caller_}); }
  void OnDone() override { delete this; }

  Driver& driver_;
  const uint64_t caller_;
};

template <typename Request, typename Proto>
grpc::ServerUnaryReactor* ServeCancellable(Driver& driver, grpc::CallbackServerContext* context,
                                           const Request& request, Proto* reply) {
  auto call = FromProto(request);
  if (!call.ok()) return Refuse(context->DefaultReactor(), call.status());
  call->caller = driver.NextConnection();
  auto* reactor = new LockWaitReactor(driver, call->caller);
  FinishWith(reactor, reply, &call->reply);
  return Forward(driver, reactor, *std::move(call));
}

}  // namespace

grpc::ServerUnaryReactor* LockService::AcquireLock(grpc::CallbackServerContext* context,
                                                   const v1::AcquireLockRequest* request,
                                                   v1::AcquireLockReply* reply) {
  return ServeCancellable(driver_, context, *request, reply);
}

grpc::ServerUnaryReactor* LockService::ReleaseLock(grpc::CallbackServerContext* context,
                                                   const v1::ReleaseLockRequest* request,
                                                   v1::ReleaseLockReply* reply) {
  return Serve(driver_, context, *request, reply);
}

grpc::ServerUnaryReactor* LockService::RenewLease(grpc::CallbackServerContext* context,
                                                  const v1::RenewLeaseRequest* request,
                                                  v1::RenewLeaseReply* reply) {
  return Serve(driver_, context, *request, reply);
}

grpc::ServerUnaryReactor* LockService::CheckLock(grpc::CallbackServerContext* context,
                                                 const v1::CheckLockRequest* request,
                                                 v1::CheckLockReply* reply) {
  return Serve(driver_, context, *request, reply);
}

grpc::ServerUnaryReactor* LockService::WatchLock(grpc::CallbackServerContext* context,
                                                 const v1::WatchLockRequest* request,
                                                 v1::WatchLockReply* reply) {
  return ServeCancellable(driver_, context, *request, reply);
}

grpc::ServerUnaryReactor* LockService::ListLocks(grpc::CallbackServerContext* context,
                                                 const v1::ListLocksRequest* request,
                                                 v1::ListLocksReply* reply) {
  return Serve(driver_, context, *request, reply);
}

}  // namespace assent::coordinator
