#include "participant-agent/server/driver/owner_checks.h"

#include "participant-agent/server/state/refusals.h"

namespace assent::agent {

std::optional<CallError> OwnerChecks::Ask(const Gtrid& gtrid, const access::Permit& permit) {
  AgentInput* leader = coordinators_.ToLeader(gtrid);
  if (leader == nullptr) return NoLeader();
  if (waiting_.size() >= kWaitingMax) {
    return LimitReached(std::to_string(kWaitingMax) +
                            " calls without a token are waiting for the coordinator; retry",
                        kRetryLaterMs);
  }
  leader->owner_questions.push_back({.request = ++last_request_,
                                     .gtrid = gtrid,
                                     .identities = permit.identity()->names,
                                     .action = std::string(permit.action())});
  return std::nullopt;
}

void OwnerChecks::Answered(const link::OwnerAnswer& answer) {
  const auto call = waiting_.extract(answer.request);
  if (call.empty()) return;
  const Status& status = answer.refusal.status;
  const CallError error{.code = status.code(),
                        .reason = answer.refusal.reason,
                        .message = status.message(),
                        .retry_delay_ms = status.code() == Code::kUnavailable ? kRetrySoonMs : 0};
  call.mapped().resume(status.ok() ? nullptr : &error);
}

void OwnerChecks::Tick(MonotonicTime now) {
  while (!waiting_.empty() && waiting_.begin()->second.until <= now) {
    const CallError error = NoLeader();
    waiting_.extract(waiting_.begin()).mapped().resume(&error);
  }
}

}  // namespace assent::agent
