// A branch's vote and its pending recipients: the coordinator, or a caller of this agent.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "participant-agent/core/branch_events.h"

namespace assent::agent {

struct PendingVote {
  Vote vote = Vote::kNo;  // Once the branch is prepared or over.
  Refusal refusal;        // Why it is gone, or will be.
  // The branch received ABORT or has vanished, so no caller may submit its YES.
  bool withdrawn = false;
  bool coordinator_waits = false;
  bool caller_waits = false;

  // Sends the current vote to the waiting recipients.
  void Tell(const std::string& evidence, std::vector<BranchAction>& actions) {
    if (std::exchange(coordinator_waits, false)) {
      actions.push_back(SendVote{.vote = vote, .evidence = evidence, .refusal = refusal});
    }
    AnswerCaller(evidence, actions);
  }
  void AnswerCaller(const std::string& evidence, std::vector<BranchAction>& actions) {
    if (!std::exchange(caller_waits, false)) return;
    if (withdrawn) {
      actions.push_back(AnswerVote{.vote = Vote::kNo, .evidence = "", .refusal = refusal});
    } else {
      actions.push_back(AnswerVote{.vote = vote, .evidence = evidence, .refusal = refusal});
    }
  }
};

// The reason for withdrawing a YES.
inline Refusal GoneFromListing() {
  return {.cause = Cause::kConnectionLost,
          .code = "",
          .message = "the database no longer lists this prepared branch"};
}

}  // namespace assent::agent
