#include "coordinator/core/commit/three_phase.h"

#include "base/mutant.h"

namespace assent::coordinator {

ThreePhase::ThreePhase(const QuorumBegin& begun, Term term)
    : CommitProtocol(Mode::kQuorum, begun.gtrid, begun.client_key),
      resumed_(true),
      begun_(true),
      begin_logged_(true) {
  std::vector<Branch> branches;
  for (const QuorumVoter& voter : begun.voters) {
    branches.push_back({.gid = {begun.gtrid, voter.bqual}, .phase = BranchPhase::kYes});
  }
  proposer_.emplace(VotersOf(branches.size()), term);
  set_branches(std::move(branches));
  set_phase(Phase::kProposed);
}

const quorum::Proposer* ThreePhase::ProposerOf(const CommitProtocol& core) {
  const auto* three_phase = dynamic_cast<const ThreePhase*>(&core);
  return three_phase != nullptr && three_phase->proposer_ ? &*three_phase->proposer_ : nullptr;
}

// Model: ProposeBegin.
std::vector<Action> ThreePhase::OnVotesRequested() {
  begun_ = true;
  return {ProposeBegin{}};
}

std::vector<Action> ThreePhase::Decide(Decision) {
  all_yes_ = true;
  return PreCommitIfReady();
}

std::vector<Action> ThreePhase::OnProtocolEvent(const Event& event) {
  return std::visit([this](const auto& e) { return On(e); }, event);
}

std::vector<Action> ThreePhase::On(const BeginApplied& event) {
  if (phase() != Phase::kPreparing) return {};
  if (!event.accepted) {
    begun_ = false;
    return Abort({.cause = event.why_not});
  }
  begin_logged_ = true;
  return PreCommitIfReady();
}

std::vector<Action> ThreePhase::On(const ProposalRefused&) {
  if (phase() != Phase::kPreparing || begin_logged_) return {};
  begun_ = false;
  return Abort({.cause = AbortCause::kLogRefused});
}

// Until QBEGIN is logged, a later leader would presume the transaction aborted.
// Model: PreCommit.
std::vector<Action> ThreePhase::PreCommitIfReady() {
  if (!all_yes_ || !(begin_logged_ || MutantOn(Mutant::kQuorumEarlyPreCommit))) return {};
  set_phase(Phase::kProposed);
  proposer_.emplace(VotersOf(branches().size()), gtrid().epoch);
  // The group votes only if an agent does not answer, because its vote costs a log record.
  return Ask(proposer_->PreCommit(), /*group_too=*/false);
}

std::vector<Action> ThreePhase::Ask(const std::vector<quorum::Proposer::Ask>& asks,
                                    bool group_too) const {
  std::vector<Action> actions;
  for (const quorum::Proposer::Ask& ask : asks) {
    if (ask.voter == branches().size() && !group_too) continue;
    actions.push_back(AskVoter{ask.voter, ask.request});
  }
  return actions;
}

std::vector<Action> ThreePhase::On(const VoterAnswered& event) {
  if (phase() != Phase::kProposed) return {};
  // Every voter voted YES to this leader, so Refused can only mean that a later leader has told the
  // voter to forget the transaction. It does not imply an abort.
  if (!resumed_ && std::holds_alternative<quorum::Refused>(event.answer)) return {};
  return SettleIfDecided(Ask(proposer_->Take(event.voter, event.answer), /*group_too=*/true));
}

std::vector<Action> ThreePhase::On(const AskAgain&) {
  if (phase() != Phase::kProposed) return {};
  const bool idle = proposer_->outranked() || proposer_->ballot() == quorum::Ballot{};
  return SettleIfDecided(Ask(idle ? proposer_->Elect() : proposer_->Again(), /*group_too=*/true));
}

// A resumed transaction aborts only once DECIDE-A is applied. A deposed leader can't log that
// record, and its answers may come from voters that were already told to forget the transaction.
std::vector<Action> ThreePhase::On(const DecisionApplied& event) {
  if (phase() != Phase::kProposed || event.accepted) return {};
  return Abort({.cause = event.why_not});
}

// Model: TellOutcome.
std::vector<Action> ThreePhase::SettleIfDecided(std::vector<Action> actions) {
  const std::optional<quorum::Value>& outcome = proposer_->outcome();
  if (!outcome) return actions;
  if (*outcome == quorum::Value::kAbort && resumed_) return {ProposeAbort{}};
  if (*outcome == quorum::Value::kAbort) return Abort({.cause = AbortCause::kPresumed});
  set_phase(Phase::kCommitted);
  return {Settle{.outcome = Outcome::kCommitted, .to_end = ToEnd()}};
}

std::optional<Decision> ThreePhase::ToEnd() const {
  if (!begun_) return std::nullopt;
  Decision decision{.gtrid = gtrid(), .client_key = client_key()};
  for (const Branch& branch : branches()) {
    decision.branches.push_back({branch.gid.bqual, branch.evidence, "", branch.stamp});
  }
  return decision;
}

}  // namespace assent::coordinator
