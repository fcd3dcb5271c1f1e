#include "coordinator/core/commit/two_phase.h"

#include <utility>

namespace assent::coordinator {

// Model: ProposeCommit.
std::vector<Action> TwoPhase::Decide(Decision decision) {
  set_phase(Phase::kProposed);
  return {ProposeCommit{std::move(decision)}};
}

std::vector<Action> TwoPhase::OnProtocolEvent(const Event& event) {
  return std::visit([this](const auto& e) { return On(e); }, event);
}

// Model: CommitApplied.
std::vector<Action> TwoPhase::On(const DecisionApplied& event) {
  if (phase() != Phase::kProposed) return {};
  if (!event.accepted) return Abort({.cause = event.why_not});
  set_phase(Phase::kCommitted);
  return {Settle{.outcome = Outcome::kCommitted}};
}

// Model: LogRefuses.
std::vector<Action> TwoPhase::On(const ProposalRefused&) {
  if (phase() != Phase::kProposed) return {};
  return Abort({.cause = AbortCause::kLogRefused});
}

// Model: LaterTermApplied.
std::vector<Action> TwoPhase::On(const LaterTermApplied&) {
  if (phase() != Phase::kProposed) return {};
  return Abort({.cause = AbortCause::kPresumed});
}

}  // namespace assent::coordinator
