// Converts LockService messages to and from the driver's values.
#pragma once

#include <cstddef>

#include "assent/v1/lock_service.pb.h"
#include "base/status.h"
#include "coordinator/server/locks/messages.h"

namespace assent::coordinator {

inline constexpr size_t kLockNameBytesMax = 256;

void Fill(const AcquireLockAnswer& from, v1::AcquireLockReply* to);
void Fill(const RenewLeaseAnswer& from, v1::RenewLeaseReply* to);
void Fill(const WatchLockAnswer& from, v1::WatchLockReply* to);
void Fill(const ListLocksAnswer& from, v1::ListLocksReply* to);

// Without `reply`. INVALID_ARGUMENT names the field.
Result<AcquireLockCall> FromProto(const v1::AcquireLockRequest& request);
Result<ReleaseLockCall> FromProto(const v1::ReleaseLockRequest& request);
Result<RenewLeaseCall> FromProto(const v1::RenewLeaseRequest& request);
Result<CheckLockCall> FromProto(const v1::CheckLockRequest& request);
Result<WatchLockCall> FromProto(const v1::WatchLockRequest& request);
Result<ListLocksCall> FromProto(const v1::ListLocksRequest& request);

}  // namespace assent::coordinator
