// Decides when a missing witness row may be reported as a heuristic rollback. The row is also
// deleted after its transaction has ended, so each leader is first asked whether it has.
#pragma once

#include <cstdint>

#include "link/words.h"

namespace assent::agent {

// One per branch; replace it when the leader changes.
class RollbackProof {
 public:
  // A report is due. Returns whether an inquiry must be sent in its place.
  bool Ask() {
    if (state_ == State::kUnasked) state_ = State::kAsked;
    return asked();
  }
  // Requires asked(). Returns whether the report may now be sent. `latest`: the answer is from the
  // latest leader. `knows_ends`: the group was not restored since the transaction began.
  bool Answered(link::AgentAnswer answer, bool latest, bool knows_ends) {
    if (!latest || answer == link::AgentAnswer::kRetry) return false;
    const bool certain = knows_ends && answer != link::AgentAnswer::kHazard;
    state_ = certain ? State::kCertain : State::kUnproven;
    return true;
  }

  bool asked() const { return state_ == State::kAsked; }
  // The group does not know whether the transaction has ended: report a hazard.
  bool unproven() const { return state_ == State::kUnproven; }

 private:
  enum class State : uint8_t { kUnasked, kAsked, kCertain, kUnproven };
  State state_ = State::kUnasked;
};

}  // namespace assent::agent
