// Decides a parallel commit that a leader of an older version has left with a STAGE record
// (docs/internals/protocols.md 5.7). It is committed if, besides that record, every branch voted
// YES.
#pragma once

#include <optional>
#include <vector>

#include "coordinator/core/commit/commit_protocol.h"
#include "coordinator/core/decision_table.h"

namespace assent::coordinator {

class StageRecovery final : public CommitProtocol {
 public:
  // The AskAgain event requests the votes from the agents again (a recall).
  explicit StageRecovery(const QuorumBegin& staged);

 private:
  std::vector<Action> Decide(Decision decision) override;
  std::vector<Action> OnProtocolEvent(const Event& event) override;

  std::vector<Action> On(const ProposalRefused& event);
  std::vector<Action> On(const DecisionApplied& event);
  std::vector<Action> On(const AskAgain& event);
  std::vector<Action> On(const VoteReceived& event);
  template <typename Other>
  std::vector<Action> On(const Other&) {
    return {};
  }

  // Two recalls may differ, so only the applied record reveals the outcome.
  std::vector<Action> proposal_;
  bool refused_ = false;  // The log has refused the proposal.
  std::optional<AbortReason> abort_reason_;
};

}  // namespace assent::coordinator
