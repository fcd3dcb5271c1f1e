#include "client/call.h"

#include "client/internal/transaction/transaction_impl.h"
#include "client/transaction.h"

namespace assent::client {

WorkResult<OutgoingCall> Transaction::StartCall(const std::string& label) {
  const auto id = impl_->Track({}, [&]() -> WorkResult<std::string> {
    if (Status open = impl_->TakesWork(); !open.ok()) {
      return WorkError{.status = open, .doomed = open.code() == Code::kAborted};
    }
    if (!impl_->checks_accounts()) {
      return WorkError{.status = Unimplemented(
                           "the leader is too old to check receipts: upgrade the coordinators")};
    }
    if (auto refusal = internal::NoteCall(impl_->held())) {
      impl_->Doom(AbortCause::kBranchVotedNo, *refusal);
      return *refusal;
    }
    Result<std::string> started = impl_->calls()->Start(label);
    if (!started.ok()) return WorkError{.status = started.status()};
    return *std::move(started);
  });
  if (!id.ok()) return id.error();
  return OutgoingCall(impl_->calls(), context().ToString(), *id);
}

Status OutgoingCall::Received(std::string_view receipt) const {
  return account_->Received(id_, internal::ParseReceipt(receipt, id_));
}

void OutgoingCall::Acknowledge(std::string_view receipt) const {
  account_->Acknowledge(id_, internal::ParseReceipt(receipt, id_));
}

}  // namespace assent::client
