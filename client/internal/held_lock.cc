#include "client/internal/held_lock.h"

#include <utility>

#include "client/internal/text_check.h"

namespace assent::client::internal {
namespace {

constexpr milliseconds kWaitMax = std::chrono::hours(1);

bool MayRepeat(const Failure& failure) {
  return failure.status.code() == Code::kUnavailable ||
         failure.status.code() == Code::kResourceExhausted ||
         failure.status.code() == Code::kDeadlineExceeded;
}

template <typename Reply>
bool Any(const Reply&) {
  return true;
}

Status GiveBack(Coordinators& coordinators, const v1::ReleaseLockRequest& request) {
  v1::ReleaseLockReply reply;
  return coordinators
      .Call<v1::ReleaseLockRequest, v1::ReleaseLockReply>(
          "ReleaseLock", nullptr, request, &reply,
          {coordinators.clock().Now() + coordinators.options().destructor_timeout, MayRepeat}, Any)
      .status;
}

std::string DescribeHolders(const v1::AcquireLockReply& reply) {
  if (reply.holders().empty()) return "earlier requests were waiting for it";
  const v1::LockHolder& holder = reply.holders(0);
  const std::string name = !holder.label().empty() ? "'" + holder.label() + "'"
                           : !holder.owner().gtrid().empty()
                               ? "transaction " + holder.owner().gtrid()
                               : "client " + std::to_string(holder.owner().client());
  const int others = reply.holders_size() - 1;
  return "it is held by " + name + (others == 0 ? "" : " and " + std::to_string(others) + " more") +
         ", token " + std::to_string(holder.token());
}

}  // namespace

Result<v1::AcquireLockReply> AcquireLock(Coordinators& coordinators, const std::string& name,
                                         v1::LockOwner owner, const LockOptions& options,
                                         const std::string& transaction_token) {
  if (options.wait < milliseconds(0) || options.wait > kWaitMax) {
    return InvalidArgument("wait is " + std::to_string(options.wait.count()) +
                           " ms; it must be 0 (no wait) to 1 h");
  }
  if (Status text = CheckUtf8({{"name", name}, {"label", options.label}}); !text.ok()) return text;
  v1::AcquireLockRequest request;
  request.set_name(name);
  *request.mutable_owner() = std::move(owner);
  request.set_transaction_token(transaction_token);
  request.set_shared(options.shared);
  request.set_wait_ms(static_cast<uint32_t>(options.wait.count()));
  request.set_label(options.label);
  v1::AcquireLockReply reply;
  const MonotonicTime give_up_at =
      coordinators.clock().Now() + options.wait + coordinators.options().begin_retry_for;
  const Failure failure = coordinators.Call<v1::AcquireLockRequest, v1::AcquireLockReply>(
      "AcquireLock", nullptr, request, &reply, {give_up_at, MayRepeat, options.wait}, Any);
  if (!failure.status.ok()) return failure.status;
  if (reply.token() != 0) return reply;
  return AlreadyExists("lock '" + name + "' was not available within " +
                       std::to_string(options.wait.count()) + " ms: " + DescribeHolders(reply));
}

Result<std::unique_ptr<HeldLock>> HeldLock::Take(std::shared_ptr<Coordinators> coordinators,
                                                 const std::string& name,
                                                 const LockOptions& options) {
  v1::ReleaseLockRequest release;
  release.set_name(name);
  release.mutable_owner()->set_client(coordinators->client());
  release.mutable_owner()->set_number(coordinators->NextLock());
  MonotonicTime sent = coordinators->clock().Now();
  auto acquired = AcquireLock(*coordinators, name, release.owner(), options);
  if (!acquired.ok()) {
    // It may have been granted to us all the same, by a leader whose answer was lost. Of what was
    // refused for the request itself there is nothing to give back.
    if (acquired.status().code() != Code::kInvalidArgument) (void)GiveBack(*coordinators, release);
    return acquired.status();
  }
  Duration lasts = milliseconds(acquired->lease_ms());
  // The lease began when the lock was granted. All that is known after a long wait is that this was
  // later than the call.
  if (coordinators->clock().Now() - sent > lasts / 4) {
    sent = coordinators->clock().Now();
    const auto renewed = coordinators->RenewLease();
    if (!renewed.ok()) {
      (void)GiveBack(*coordinators, release);
      return renewed.status();
    }
    lasts = *renewed;
  }
  const Lease::Number lease = coordinators->lease().Kept(sent, lasts);
  std::unique_ptr<HeldLock> lock(
      new HeldLock(coordinators, std::move(release), acquired->token(), lease));
  coordinators->reports().SendLater();
  return lock;
}

Status HeldLock::Release() { return GiveBack(*coordinators_, request_); }

}  // namespace assent::client::internal
