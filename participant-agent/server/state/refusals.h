// Refusals that several calls of BranchService share, and how long to wait after them.
#pragma once

#include <string>

#include "base/mutant.h"
#include "participant-agent/server/state/events.h"

namespace assent::agent {

inline constexpr uint32_t kRetrySoonMs = 50;
inline constexpr uint32_t kRetryLaterMs = 500;

inline CallError InvalidCall(std::string message) {
  return {Code::kInvalidArgument, Reason::kNone, std::move(message)};
}
inline CallError NotActive(std::string message) {
  return {Code::kFailedPrecondition, Reason::kNotActive, std::move(message)};
}
inline CallError SequenceGap(std::string message) {
  return {Code::kFailedPrecondition, Reason::kSequenceGap, std::move(message)};
}
inline CallError BranchLost(std::string message) {
  return {Code::kNotFound, Reason::kBranchLost, std::move(message)};
}
inline CallError LimitReached(std::string message, uint32_t retry_delay_ms) {
  return {Code::kResourceExhausted, Reason::kLimit, std::move(message), retry_delay_ms};
}

// Nothing if the check has passed.
inline std::optional<CallError> DenialOf(const Status& check) {
  if (check.ok()) return std::nullopt;
  return CallError{.code = check.code(), .message = check.message()};
}

// A branch takes calls only from the service that opened it.
inline std::optional<CallError> WhyNotOpener(const access::Permit& permit,
                                             const access::IdentityPtr& opener) {
  if (opener == nullptr || permit.IsSame(*opener) || MutantOn(Mutant::kAnyOpener))
    return std::nullopt;
  return DenialOf(permit.Deny("ownership of the branch, which another service opened"));
}

inline CallError NoLeader() {
  return {.code = Code::kUnavailable,
          .reason = Reason::kNotLeader,
          .message = "no link to the coordinator leader; retry",
          .retry_delay_ms = 200};
}

inline CallError DifferentRequest(const std::string& id, const std::string& remedy) {
  return SequenceGap(
      id + " was already used for a different request, so this one was not run: " + remedy);
}

inline CallError KeyIsTaken(const std::string& by) {
  return InvalidCall("open_id is already used by " + by +
                     " of this transaction: use a unique open_id for each branch");
}

// For a branch that accepts no statements.
inline CallError WhyNoWork(const Branch& branch) {
  if (branch.app_held()) {
    return InvalidCall("the branch is app-held: run statements on the enlisted session");
  }
  if (branch.phase() != BranchPhase::kRollingBack && branch.phase() != BranchPhase::kGone) {
    return NotActive(
        "the transaction accepts no more statements: the branch is prepared, or Commit or Rollback "
        "was called");
  }
  return BranchLost("the branch is lost (" + std::string(CauseName(branch.refusal().cause)) + ": " +
                    branch.refusal().message + "); roll back and start a new transaction");
}

}  // namespace assent::agent
