#include "coordinator/core/commit/one_phase.h"

#include <algorithm>

#include "base/mutant.h"

namespace assent::coordinator {

std::vector<Action> OnePhase::OnProtocolEvent(const Event& event) {
  if (granted_) {
    const auto* ended = std::get_if<LocalCommitEnded>(&event);
    return ended != nullptr && phase() == Phase::kProposed ? Learn(*ended) : std::vector<Action>();
  }
  if (const auto* wanted = std::get_if<LocalCommitWanted>(&event)) Grant(wanted->tickets);
  if (std::holds_alternative<OnePhaseRuledOut>(event)) ruled_out_ = true;
  return TwoPhase::OnProtocolEvent(event);
}

// Model: Grant.
void OnePhase::Grant(const std::vector<Ticket>& tickets) {
  const Ticket* writer = SoleWriter(tickets);
  // The application prepares after a refusal, so a delayed duplicate must be refused too.
  ruled_out_ = ruled_out_ || writer == nullptr || phase() != Phase::kActive;
  if (ruled_out_) return;
  granted_ = *writer;
  set_phase(Phase::kProposed);
}

const Ticket* OnePhase::SoleWriter(const std::vector<Ticket>& tickets) const {
  const Ticket* writer = nullptr;
  for (const Branch& branch : branches()) {
    const auto ticket = std::ranges::find(tickets, branch.gid, &Ticket::gid);
    if (ticket == tickets.end() && MutantOn(Mutant::kOnePhaseBesideWriter)) continue;
    if (ticket == tickets.end() || !MayVote(branch, ticket->agent_incarnation)) return nullptr;
    if (ticket->read_only) continue;
    const bool own = branch.app_held && branch.app_held->finisher == Finisher::kApp &&
                     ticket->agent_incarnation == 0 && !ticket->evidence.empty();
    if (!own || writer != nullptr) return nullptr;
    writer = &*ticket;
  }
  return writer;
}

// Model: Learn.
std::vector<Action> OnePhase::Learn(const LocalCommitEnded& event) {
  Settle settle{.outcome = event.outcome, .one_phase = true};
  if (event.outcome == Outcome::kAborted) settle.abort = event.abort;
  set_phase(event.outcome == Outcome::kCommitted ? Phase::kCommitted : Phase::kAborted);
  return {std::move(settle)};
}

}  // namespace assent::coordinator
