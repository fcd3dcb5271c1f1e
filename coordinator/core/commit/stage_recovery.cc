#include "coordinator/core/commit/stage_recovery.h"

#include <utility>

namespace assent::coordinator {

StageRecovery::StageRecovery(const QuorumBegin& staged)
    : CommitProtocol(Mode::kParallel, staged.gtrid, staged.client_key) {
  std::vector<Branch> branches;
  branches.reserve(staged.voters.size());
  for (const QuorumVoter& voter : staged.voters) {
    branches.push_back({.gid = {staged.gtrid, voter.bqual}, .phase = BranchPhase::kPreparing});
  }
  set_branches(std::move(branches));
  set_phase(Phase::kProposed);
}

// Model: Conclude.
std::vector<Action> StageRecovery::Decide(Decision decision) {
  return proposal_ = {ProposeCommit{std::move(decision)}};
}

std::vector<Action> StageRecovery::OnProtocolEvent(const Event& event) {
  if (phase() != Phase::kProposed) return {};
  return std::visit([this](const auto& e) { return On(e); }, event);
}

// AskAgain repeats the proposal.
std::vector<Action> StageRecovery::On(const ProposalRefused&) {
  refused_ = true;
  return {};
}

// Model: OutcomeApplied.
std::vector<Action> StageRecovery::On(const DecisionApplied& event) {
  if (!event.accepted) return Abort(abort_reason_.value_or(AbortReason{.cause = event.why_not}));
  set_phase(Phase::kCommitted);
  return {Settle{.outcome = Outcome::kCommitted}};
}

std::vector<Action> StageRecovery::On(const AskAgain&) {
  if (!proposal_.empty()) return std::exchange(refused_, false) ? proposal_ : std::vector<Action>{};
  std::vector<Action> actions;
  for (Gid& gid : Awaited()) actions.push_back(SendPrepare{std::move(gid), std::nullopt});
  return actions;
}

std::vector<Action> StageRecovery::On(const VoteReceived& event) {
  const uint32_t number = event.gid.bqual.branch;
  if (!proposal_.empty() || branches()[number].phase != BranchPhase::kPreparing) return {};
  if (event.vote != Vote::kYes) {
    abort_reason_ = {.cause = AbortCause::kPresumed, .gid = event.gid, .failure = event.failure};
    return proposal_ = {ProposeAbort{}};
  }
  std::vector<Branch> voted = branches();
  voted[number].phase = BranchPhase::kYes;
  voted[number].evidence = event.evidence;
  voted[number].stamp = event.stamp;
  set_branches(std::move(voted));
  if (!Awaited().empty()) return {};
  Decision decision{.gtrid = gtrid(), .client_key = client_key()};
  for (const Branch& branch : branches()) {
    decision.branches.push_back({branch.gid.bqual, branch.evidence, "", branch.stamp});
  }
  return Decide(std::move(decision));
}

}  // namespace assent::coordinator
