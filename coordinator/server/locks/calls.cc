#include "coordinator/server/locks/calls.h"

#include <chrono>
#include <string>
#include <utility>

#include "coordinator/server/wire/fields.h"
#include "link/wire.h"

namespace assent::coordinator {
namespace {

constexpr uint32_t kWaitMsMax = 3'600'000;

void FillOwner(const LockOwner& from, v1::LockOwner* to) {
  to->set_client(from.client);
  to->set_number(from.number);
  if (from.client == 0) to->set_gtrid(ToString(from.transaction));
}

void FillHolders(const NamedLocks::Holders& from,
                 google::protobuf::RepeatedPtrField<v1::LockHolder>* to) {
  for (const NamedLocks::Holder& holder : from) {
    v1::LockHolder* one = to->Add();
    FillOwner(holder.owner, one->mutable_owner());
    one->set_token(holder.token);
    one->set_shared(holder.shared);
    one->set_label(holder.label);
  }
}

void FillLock(const LockView& from, v1::Lock* to) {
  to->set_name(from.name);
  FillHolders(from.holders, to->mutable_holders());
  for (const LockWaiterView& waiter : from.waiters) {
    v1::LockWaiter* one = to->add_waiters();
    FillOwner(waiter.owner, one->mutable_owner());
    one->set_shared(waiter.shared);
    one->set_label(waiter.label);
    one->set_waited_ms(link::Milliseconds(waiter.waited));
  }
}

Status CheckName(const std::string& name) {
  if (name.empty()) return InvalidArgument("name is empty: specify the name of the lock");
  return CheckLength("name", name, kLockNameBytesMax);
}

Status CheckWait(uint32_t wait_ms) {
  if (wait_ms <= kWaitMsMax) return Ok();
  return InvalidArgument("wait_ms is " + std::to_string(wait_ms) + ", at most " +
                         std::to_string(kWaitMsMax) + " are allowed: repeat the call instead");
}

Result<LockOwner> ReadOwner(const v1::LockOwner& from) {
  if ((from.client() == 0) == from.gtrid().empty()) {
    return InvalidArgument(
        from.client() == 0 ? "owner is empty: set `client`, a random number of your own, or `gtrid`"
                           : "owner names a client and a transaction: set one of them");
  }
  if (from.client() != 0) return LockOwner{.client = from.client(), .number = from.number()};
  Result<Gtrid> gtrid = ParseGtrid(from.gtrid());
  if (!gtrid.ok()) return gtrid.status();
  return LockOwner{.transaction = *std::move(gtrid)};
}

}  // namespace

void Fill(const AcquireLockAnswer& from, v1::AcquireLockReply* to) {
  to->set_token(from.token);
  to->set_lease_ms(link::Milliseconds(from.lease));
  FillHolders(from.holders, to->mutable_holders());
}

void Fill(const RenewLeaseAnswer& from, v1::RenewLeaseReply* to) {
  to->set_lease_ms(link::Milliseconds(from.lease));
}

void Fill(const WatchLockAnswer& from, v1::WatchLockReply* to) {
  FillLock(from.lock, to->mutable_lock());
  to->set_state(from.state);
}

void Fill(const ListLocksAnswer& from, v1::ListLocksReply* to) {
  for (const LockView& lock : from.locks) FillLock(lock, to->add_locks());
  to->set_more(from.more);
}

Result<AcquireLockCall> FromProto(const v1::AcquireLockRequest& request) {
  if (Status name = CheckName(request.name()); !name.ok()) return name;
  if (Status wait = CheckWait(request.wait_ms()); !wait.ok()) return wait;
  if (Status label = CheckLength("label", request.label(), kLabelBytesMax); !label.ok())
    return label;
  Result<LockOwner> owner = ReadOwner(request.owner());
  if (!owner.ok()) return owner.status();
  return AcquireLockCall{.name = request.name(),
                         .owner = *std::move(owner),
                         .shared = request.shared(),
                         .wait = std::chrono::milliseconds(request.wait_ms()),
                         .label = request.label(),
                         .token = request.transaction_token(),
                         .confirms_grant = request.confirms_grant()};
}

Result<ReleaseLockCall> FromProto(const v1::ReleaseLockRequest& request) {
  if (Status name = CheckName(request.name()); !name.ok()) return name;
  Result<LockOwner> owner = ReadOwner(request.owner());
  if (!owner.ok()) return owner.status();
  return ReleaseLockCall{.name = request.name(), .owner = *std::move(owner)};
}

Result<RenewLeaseCall> FromProto(const v1::RenewLeaseRequest& request) {
  if (request.client() == 0) {
    return InvalidArgument("client is 0: specify the client whose lease to renew");
  }
  return RenewLeaseCall{.client = request.client()};
}

Result<CheckLockCall> FromProto(const v1::CheckLockRequest& request) {
  if (Status name = CheckName(request.name()); !name.ok()) return name;
  if (request.token() == 0) {
    return InvalidArgument("token is 0: pass the fencing token that AcquireLock returned");
  }
  return CheckLockCall{.name = request.name(), .token = request.token()};
}

Result<WatchLockCall> FromProto(const v1::WatchLockRequest& request) {
  if (Status name = CheckName(request.name()); !name.ok()) return name;
  if (Status wait = CheckWait(request.wait_ms()); !wait.ok()) return wait;
  return WatchLockCall{.name = request.name(),
                       .seen = request.seen(),
                       .wait = std::chrono::milliseconds(request.wait_ms())};
}

Result<ListLocksCall> FromProto(const v1::ListLocksRequest& request) {
  const Result<uint32_t> limit = PageSize(request.limit(), "after");
  if (!limit.ok()) return limit.status();
  return ListLocksCall{.limit = *limit, .after = request.after(), .prefix = request.prefix()};
}

}  // namespace assent::coordinator
