// Quorum three-phase commit (docs/internals/protocols.md section 7). Once all branches have voted
// YES, the voters are asked to accept commit, and acceptance by a majority is the decision. A
// surviving majority can finish the transaction without a coordinator.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/core/commit/commit_protocol.h"
#include "coordinator/core/decision_table.h"
#include "quorum/proposer.h"

namespace assent::coordinator {

class ThreePhase final : public CommitProtocol {
 public:
  ThreePhase(Gtrid gtrid, std::string client_key)
      : CommitProtocol(Mode::kQuorum, std::move(gtrid), std::move(client_key)) {}
  // Resumes a transaction that an earlier leader began, and that has no logged outcome. AskAgain
  // makes it query the voters. `term` is this leader's.
  ThreePhase(const QuorumBegin& begun, Term term);

  // The number of voters, including the group if it is one.
  static size_t VotersOf(size_t branches) { return branches % 2 == 0 ? branches + 1 : branches; }
  // The transaction's proposer, which shows its progress. Null if the voters were not asked yet, or
  // if `core` is not a three-phase commit.
  static const quorum::Proposer* ProposerOf(const CommitProtocol& core);

 private:
  std::vector<Action> OnVotesRequested() override;
  bool AcceptsTickets() const override { return false; }
  std::vector<Action> Decide(Decision decision) override;
  std::optional<Decision> ToEnd() const override;
  std::vector<Action> OnProtocolEvent(const Event& event) override;

  std::vector<Action> On(const BeginApplied& event);
  std::vector<Action> On(const DecisionApplied& event);
  std::vector<Action> On(const ProposalRefused& event);
  std::vector<Action> On(const VoterAnswered& event);
  std::vector<Action> On(const AskAgain& event);
  template <typename Other>
  std::vector<Action> On(const Other&) {
    return {};
  }

  std::vector<Action> PreCommitIfReady();
  std::vector<Action> Ask(const std::vector<quorum::Proposer::Ask>& asks, bool group_too) const;
  std::vector<Action> SettleIfDecided(std::vector<Action> actions);

  bool resumed_ = false;  // By a later leader.
  bool begun_ = false;    // QBEGIN may be logged.
  bool begin_logged_ = false;
  bool all_yes_ = false;
  std::optional<quorum::Proposer> proposer_;
};

}  // namespace assent::coordinator
