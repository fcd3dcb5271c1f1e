#include "coordinator/core/parallel_commit.h"

#include "base/mutant.h"

namespace assent::coordinator {

ParallelCommit::ParallelCommit(const QuorumBegin& staged)
    : CommitProtocol(Mode::kParallel, staged.gtrid, staged.client_key),
      stage_(Stage::kLogged),
      resumed_(true),
      recalling_(true) {
  std::vector<Branch> branches;
  branches.reserve(staged.voters.size());
  for (const QuorumVoter& voter : staged.voters) {
    branches.push_back({.gid = {staged.gtrid, voter.bqual}, .phase = BranchPhase::kPreparing});
  }
  set_branches(std::move(branches));
  set_phase(Phase::kProposed);
}

// Model: ProposeStage.
std::vector<Action> ParallelCommit::Prepared() {
  stage_ = Stage::kProposed;
  return {ProposeBegin{}};
}

std::vector<Action> ParallelCommit::Decide(Decision decision) {
  commit_ = std::move(decision);
  if (MutantOn(Mutant::kParallelUnstaged)) stage_ = Stage::kLogged;
  return Conclude();
}

// DECIDE-A removes the STAGE record.
std::vector<Action> ParallelCommit::DecideReadOnly() {
  return stage_ == Stage::kNone ? CommitProtocol::DecideReadOnly() : Conclude();
}

// A later leader could find STAGE and all branches prepared, so the abort must be logged first.
std::vector<Action> ParallelCommit::Abort(AbortReason reason) {
  if (stage_ == Stage::kNone) return CommitProtocol::Abort(std::move(reason));
  if (MutantOn(Mutant::kParallelAbortUnlogged)) {
    std::vector<Action> actions = CommitProtocol::Abort(std::move(reason));
    actions.insert(actions.begin(), ProposeAbort{});
    return actions;
  }
  abort_reason_ = std::move(reason);
  return Conclude();
}

// Model: Conclude.
std::vector<Action> ParallelCommit::Conclude() {
  set_phase(Phase::kProposed);
  recalling_ = false;
  if (stage_ != Stage::kLogged) return {};
  if (!commit_) return {ProposeAbort{}};
  // A later leader cannot recall a read-only vote, and two recalls may differ.
  const bool implicit = !resumed_ && (commit_->branches.size() == branches().size() ||
                                      MutantOn(Mutant::kParallelEarlyWithReader));
  if (!implicit) return {ProposeCommit{*commit_}};
  return {AnnounceCommit{}, ProposeCommit{*commit_}};
}

std::vector<Action> ParallelCommit::TakeOwn(const Event& event) {
  if (phase() != Phase::kPreparing && phase() != Phase::kProposed) return {};
  return std::visit([this](const auto& e) { return On(e); }, event);
}

std::vector<Action> ParallelCommit::On(const BeginApplied& event) {
  if (stage_ != Stage::kProposed) return {};
  if (!event.accepted) return CommitProtocol::Abort({.cause = event.why_not});
  stage_ = Stage::kLogged;
  return phase() == Phase::kProposed ? Conclude() : std::vector<Action>{};
}

// AskAgain repeats a refused outcome.
std::vector<Action> ParallelCommit::On(const ProposalRefused&) {
  refused_ = true;
  if (stage_ != Stage::kProposed) return {};
  return CommitProtocol::Abort({.cause = AbortCause::kLogRefused});
}

// Model: OutcomeApplied.
std::vector<Action> ParallelCommit::On(const DecisionApplied& event) {
  if (event.accepted) {
    set_phase(Phase::kCommitted);
    return {Settle{.outcome = Outcome::kCommitted}};
  }
  if (phase() == Phase::kProposed && !recalling_ && !commit_ && !abort_reason_) {
    return CommitProtocol::DecideReadOnly();
  }
  return CommitProtocol::Abort(abort_reason_.value_or(AbortReason{.cause = event.why_not}));
}

std::vector<Action> ParallelCommit::On(const AskAgain&) {
  if (phase() != Phase::kProposed) return {};
  if (!recalling_) return std::exchange(refused_, false) ? Conclude() : std::vector<Action>{};
  std::vector<Action> actions;
  for (Gid& gid : Awaited()) actions.push_back(SendPrepare{std::move(gid), std::nullopt});
  return actions;
}

std::vector<Action> ParallelCommit::On(const VoteReceived& event) {
  const uint32_t number = event.gid.bqual.branch;
  if (!recalling_ || branches()[number].phase != BranchPhase::kPreparing) return {};
  if (event.vote != Vote::kYes) {
    return Abort({.cause = AbortCause::kPresumed, .gid = event.gid, .failure = event.failure});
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
