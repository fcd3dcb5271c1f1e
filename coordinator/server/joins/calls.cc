#include "coordinator/server/joins/calls.h"

#include <string>
#include <utility>

#include "base/utf8_prefix.h"
#include "coordinator/server/wire/fields.h"
#include "link/wire.h"

namespace assent::coordinator {
namespace {

constexpr size_t kJoinIdBytesMax = 64;
constexpr size_t kJoinKeyBytesMax = 256;
constexpr size_t kFingerprintBytesMax = 128;
constexpr size_t kJoinFailureBytesMax = 1'024;
constexpr size_t kDatabaseCodeBytesMax = 64;

Status CheckJoinId(const std::string& id) {
  if (id.empty()) return InvalidArgument("join_id is empty: pass a unique value, such as a UUID");
  return CheckLength("join_id", id, kJoinIdBytesMax);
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
  if (!request.has_failure()) return call;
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
