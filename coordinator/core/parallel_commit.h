// Parallel commit (docs/internals/protocols.md 5.7): a STAGE record lists the branches while they
// prepare. That record and a YES from each commit the transaction, before DECIDE-C says so.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/core/commit_protocol.h"
#include "coordinator/core/decision_table.h"

namespace assent::coordinator {

class ParallelCommit final : public CommitProtocol {
 public:
  ParallelCommit(Gtrid gtrid, std::string client_key)
      : CommitProtocol(Mode::kParallel, std::move(gtrid), std::move(client_key)) {}
  // Resumes the STAGE record of an earlier leader. AskAgain recalls the votes.
  explicit ParallelCommit(const QuorumBegin& staged);

 private:
  enum class Stage : uint8_t { kNone, kProposed, kLogged };

  std::vector<Action> Prepared() override;
  bool TakesTickets() const override { return false; }
  std::vector<Action> Decide(Decision decision) override;
  std::vector<Action> DecideReadOnly() override;
  std::vector<Action> Abort(AbortReason reason) override;
  std::vector<Action> TakeOwn(const Event& event) override;

  std::vector<Action> On(const BeginApplied& event);
  std::vector<Action> On(const ProposalRefused& event);
  std::vector<Action> On(const DecisionApplied& event);
  std::vector<Action> On(const AskAgain& event);
  std::vector<Action> On(const VoteReceived& event);
  template <typename Other>
  std::vector<Action> On(const Other&) {
    return {};
  }

  // Proposes the outcome, once STAGE is logged. Repeatable: only the first record counts.
  std::vector<Action> Conclude();

  Stage stage_ = Stage::kNone;
  bool resumed_ = false;
  bool recalling_ = false;
  bool refused_ = false;  // The log has refused the outcome.
  // In phase kProposed, with neither of these and after any recall, all branches were read-only.
  std::optional<Decision> commit_;
  std::optional<AbortReason> abort_reason_;
};

}  // namespace assent::coordinator
