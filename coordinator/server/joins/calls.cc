#include "coordinator/server/joins/calls.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/utf8_prefix.h"
#include "coordinator/server/transactions/calls.h"
#include "coordinator/server/wire/fields.h"
#include "link/wire.h"

namespace assent::coordinator {
namespace {

constexpr uint32_t kAwaitMsMax = 10'000;
constexpr size_t kJoinKeyBytesMax = 256;
constexpr size_t kFingerprintBytesMax = 128;
constexpr size_t kJoinFailureBytesMax = 1'024;
constexpr size_t kDatabaseCodeBytesMax = 64;

Status CheckJoinId(const std::string& id) {
  if (id.empty()) return InvalidArgument("join_id is empty: pass a unique value, such as a UUID");
  return CheckLength("join_id", id, kCallIdBytesMax);
}

}  // namespace

void Fill(const StartJoinAnswer& from, v1::StartJoinReply* to) {
  to->set_already_finished(from.already_finished);
  if (from.result) to->set_result(*from.result);
  to->set_result_dropped(from.already_finished && !from.result);
  to->set_remaining_ms(link::Milliseconds(from.remaining));
}

void Fill(const FinishJoinAnswer& from, v1::FinishJoinReply* to) {
  to->set_outcome(static_cast<v1::Outcome>(from.outcome));
  if (from.abort) FillAbort(*from.abort, to->mutable_abort());
}

void Fill(const AwaitJoinAnswer& from, v1::AwaitJoinReply* to) {
  to->set_outcome(static_cast<v1::Outcome>(from.outcome));
  if (from.abort) FillAbort(*from.abort, to->mutable_abort());
  to->set_heuristic(from.heuristic);
  for (const PendingBranch& branch : from.held) {
    v1::PendingBranch* one = to->add_pending();
    one->set_gid(ToString(branch.gid));
    one->set_resource(branch.gid.bqual.resource);
    one->set_yours(true);
    one->set_later_evidence(branch.later_evidence);
  }
}

Result<AwaitJoinCall> FromProto(const v1::AwaitJoinRequest& request) {
  Result<Gtrid> gtrid = ParseGtrid(request.gtrid());
  if (!gtrid.ok()) return gtrid.status();
  Result<std::vector<Gid>> released = ReadGidsOf(*gtrid, "released", request.released());
  if (!released.ok()) return released.status();
  return AwaitJoinCall{
      .gtrid = *std::move(gtrid),
      .timeout = std::chrono::milliseconds(std::min(request.wait_ms(), kAwaitMsMax)),
      .released = *std::move(released),
      .token = request.token()};
}

Result<StartJoinCall> FromProto(const v1::StartJoinRequest& request) {
  Result<Gtrid> gtrid = ParseGtrid(request.gtrid());
  if (!gtrid.ok()) return gtrid.status();
  for (const Status& status :
       {CheckJoinId(request.join_id()), CheckLength("key", request.key(), kJoinKeyBytesMax),
        CheckLength("fingerprint", request.fingerprint(), kFingerprintBytesMax),
        CheckLength("label", request.label(), kLabelBytesMax)}) {
    if (!status.ok()) return status;
  }
  return StartJoinCall{.gtrid = *std::move(gtrid),
                       .join = {.id = request.join_id(),
                                .key = request.key(),
                                .fingerprint = request.fingerprint(),
                                .label = request.label(),
                                .open_ended_client = request.open_ended_client()},
                       .token = request.token()};
}

Result<FinishJoinCall> FromProto(const v1::FinishJoinRequest& request) {
  Result<Gtrid> gtrid = ParseGtrid(request.gtrid());
  if (!gtrid.ok()) return gtrid.status();
  if (Status status = CheckJoinId(request.join_id()); !status.ok()) return status;
  FinishJoinCall call{
      .gtrid = *std::move(gtrid), .join_id = request.join_id(), .token = request.token()};
  if (!request.result_dropped()) call.result = request.result();
  Result<std::vector<Gid>> released = ReadGidsOf(call.gtrid, "released", request.released());
  if (released.ok()) call.released = *released;
  if (!request.has_failure()) {
    if (!released.ok()) return released.status();
    Result<std::vector<Ticket>> tickets = ReadTickets(request.tickets());
    if (!tickets.ok()) return tickets.status();
    call.tickets = *std::move(tickets);
    return call;
  }
  // A failure is never refused for its details: the transaction has to abort.
  const v1::JoinFailure& failure = request.failure();
  call.resource = failure.resource();
  call.failure = {.cause = v1::BranchCause_IsValid(failure.branch_cause())
                               ? static_cast<branch::Cause>(failure.branch_cause())
                               : branch::Cause::kNone,
                  .code = Utf8Prefix(failure.database_code(), kDatabaseCodeBytesMax),
                  .message = Utf8Prefix(failure.message(), kJoinFailureBytesMax)};
  return call;
}

}  // namespace assent::coordinator
