// Refusals that several calls of BranchService share, and how long to wait after them.
#pragma once

#include <string>

#include "participant-agent/server/state/events.h"

namespace assent::agent {

inline constexpr uint32_t kRetrySoonMs = 50;
inline constexpr uint32_t kRetryLaterMs = 500;

inline CallError NoLeader() {
  return {.code = Code::kUnavailable,
          .reason = Reason::kNotLeader,
          .message = "no link to a coordinator that leads; retry",
          .retry_delay_ms = 200};
}

inline CallError KeyIsTaken(const std::string& by) {
  return {.code = Code::kInvalidArgument,
          .reason = Reason::kNone,
          .message = "open_id is that of " + by + " of this transaction: give each its own"};
}

}  // namespace assent::agent
