// Two-phase commit with presumed abort (docs/internals/protocols.md section 4.1; Mohan, Lindsay,
// Obermarck 1986). Once all branches have voted YES, one log record is the decision. phase_two.h
// continues after a commit decision.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "coordinator/core/commit/commit_protocol.h"

namespace assent::coordinator {

class TwoPhase : public CommitProtocol {
 public:
  TwoPhase(Gtrid gtrid, std::string client_key)
      : CommitProtocol(Mode::kTwoPhase, std::move(gtrid), std::move(client_key)) {}

 protected:
  std::vector<Action> OnProtocolEvent(const Event& event) override;

 private:
  std::vector<Action> Decide(Decision decision) override;

  std::vector<Action> On(const DecisionApplied& event);
  std::vector<Action> On(const ProposalRefused& event);
  std::vector<Action> On(const LaterTermApplied& event);
  // Ignores other events, including ProposalInDoubt: the record may survive on another node and
  // commit, or be lost. Only entries applied later reveal which.
  template <typename Other>
  std::vector<Action> On(const Other&) {
    return {};
  }
};

}  // namespace assent::coordinator
