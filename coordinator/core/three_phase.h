// Quorum three-phase commit (docs/internals/protocols.md section 7): once all have voted yes, the
// voters are asked to accept the commit, and a majority of them is the decision. Whoever is left of
// them can end the transaction without any coordinator.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/core/commit_protocol.h"
#include "coordinator/core/decision_table.h"
#include "quorum/proposer.h"

namespace assent::coordinator {

class ThreePhase final : public CommitProtocol {
 public:
  ThreePhase(Gtrid gtrid, std::string client_key)
      : CommitProtocol(Mode::kQuorum, std::move(gtrid), std::move(client_key)) {}
  // What an earlier leader began and no record has ended: AskAgain makes it ask the voters. `term`:
  // of this leader.
  ThreePhase(const QuorumBegin& begun, Term term);

  // Voters, the group among them if it is one.
  static size_t VotersOf(size_t branches) { return branches % 2 == 0 ? branches + 1 : branches; }
  // How far a transaction has come with its voters. Null: they were not asked yet, or it has none.
  static const quorum::Proposer* ProposerOf(const CommitProtocol& core);

 private:
  std::vector<Action> Prepared() override;
  bool TakesTickets() const override { return false; }
  std::vector<Action> Decide(Decision decision) override;
  std::optional<Decision> ToEnd() const override;
  std::vector<Action> TakeOwn(const Event& event) override;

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
  bool begun_ = false;    // Its voters may be on record.
  bool on_record_ = false;
  bool all_yes_ = false;
  std::optional<quorum::Proposer> proposer_;
};

}  // namespace assent::coordinator
