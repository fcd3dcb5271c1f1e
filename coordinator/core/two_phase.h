// Two-phase commit with presumed abort (docs/internals/protocols.md section 4.1; Mohan, Lindsay,
// Obermarck 1986): once all have voted yes, one record in the log is the decision. What follows a
// commit decision is phase_two.h.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "coordinator/core/commit_protocol.h"

namespace assent::coordinator {

class TwoPhase : public CommitProtocol {
 public:
  TwoPhase(Gtrid gtrid, std::string client_key)
      : CommitProtocol(Mode::kTwoPhase, std::move(gtrid), std::move(client_key)) {}

 protected:
  std::vector<Action> TakeOwn(const Event& event) override;

 private:
  std::vector<Action> Decide(Decision decision) override;

  std::vector<Action> On(const DecisionApplied& event);
  std::vector<Action> On(const ProposalRefused& event);
  std::vector<Action> On(const LaterTermApplied& event);
  // ProposalInDoubt among them: the record may live on at another node and win, or be lost. Only
  // what is applied later tells.
  template <typename Other>
  std::vector<Action> On(const Other&) {
    return {};
  }
};

}  // namespace assent::coordinator
