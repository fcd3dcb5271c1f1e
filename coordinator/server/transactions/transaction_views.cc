#include "coordinator/server/transactions/transaction_views.h"

#include <algorithm>
#include <utility>

#include "coordinator/core/commit/three_phase.h"
#include "coordinator/core/scoped_key.h"
#include "quorum/progress.h"

namespace assent::coordinator {
namespace {

BranchState StateOf(CommitProtocol::BranchPhase phase) {
  switch (phase) {
    case CommitProtocol::BranchPhase::kOpen:
      return BranchState::kOpen;
    case CommitProtocol::BranchPhase::kPreparing:
      return BranchState::kPreparing;
    case CommitProtocol::BranchPhase::kYes:
      return BranchState::kPrepared;
    case CommitProtocol::BranchPhase::kReadOnly:
      return BranchState::kReadOnly;
    case CommitProtocol::BranchPhase::kFailed:
      return BranchState::kFailed;
  }
  return BranchState::kOpen;
}

BranchState StateOf(const PhaseTwo::Branch& branch) {
  switch (branch.phase) {
    case PhaseTwo::BranchPhase::kPending:
      return BranchState::kCommitting;
    case PhaseTwo::BranchPhase::kDone:

    case PhaseTwo::BranchPhase::kHeuristicUnlogged:
    case PhaseTwo::BranchPhase::kHeuristic:
      return static_cast<BranchState>(branch.end);
  }
  return BranchState::kCommitting;
}

// Describes the branch's agent as a voter of a three-phase commit.
std::string VoterOf(const Node& node, const LiveTransaction& live, const quorum::Proposer& proposer,
                    const Bqual& bqual) {
  std::string word = quorum::DescribeLastAnswer(proposer, bqual.branch);
  const std::string& agent = live.holders[bqual.branch].agent_id;
  if (!node.agents().IsLinked(agent)) {
    word += "; agent " + agent + " has no connection to this coordinator";
  }
  return word;
}

std::string DetailOf(const Node& node, const LiveTransaction& live,
                     const CommitProtocol::Branch& branch) {
  if (!branch.failure.message.empty() || !branch.app_held) return branch.failure.message;
  const AppHeld& app_held = *branch.app_held;
  std::string detail = "held by the application";
  if (!app_held.connection_id.empty()) detail += ", session " + app_held.connection_id;
  if (app_held.finisher == Finisher::kApp) detail += ", which commits it itself";
  const std::string& resource = branch.gid.bqual.resource;
  if (branch.phase == CommitProtocol::BranchPhase::kPreparing) {
    detail += node.agents().AgentsOf(resource) == 0
                  ? "; no agent of resource " + resource + " is connected to look it up"
                  : "; agent " + live.holders[branch.gid.bqual.branch].agent_id +
                        " is checking whether it is prepared";
  }
  return detail;
}

}  // namespace

ViewState StateOf(const LiveTransaction& live) {
  switch (live.core->phase()) {
    case CommitProtocol::Phase::kActive:
      return ViewState::kActive;
    case CommitProtocol::Phase::kPreparing:
      return ViewState::kPreparing;
    case CommitProtocol::Phase::kProposed:
      return ViewState::kProposed;
    case CommitProtocol::Phase::kCommitted:
      return ViewState::kCommitted;
    case CommitProtocol::Phase::kAborted:
      return ViewState::kAborted;
  }
  return ViewState::kActive;
}

ViewState StateOf(const FinishingTransactions::Transaction& finishing) {
  if (finishing.core.HasHeuristic()) return ViewState::kHeuristic;
  return finishing.core.commits() ? ViewState::kCommitted : ViewState::kAborted;
}

TransactionView ViewOf(const Node& node, const LiveTransaction& live) {
  TransactionView view{.gtrid = live.core->gtrid(),
                       .state = StateOf(live),
                       .outcome = Outcome::kUnknown,
                       .label = live.label,
                       .client_key = std::string(BareKey(live.core->client_key())),
                       .begun_by = live.client ? live.client->first : std::string(),
                       .age = node.now() - live.times.begun,
                       .mode = live.core->mode(),
                       .times = live.times,
                       .now = node.now(),
                       .trace = live.trace};
  const quorum::Proposer* proposer = ThreePhase::ProposerOf(*live.core);
  if (const Ticket* writer = live.core->granted()) {
    view.progress = "the application commits it in one phase on " + writer->gid.bqual.resource;
  }
  if (live.core->mode() == Mode::kParallel) {
    view.progress =
        "an earlier leader staged it; the agent of each PREPARING branch must repeat its vote";
  }
  if (proposer != nullptr) view.progress = quorum::ProgressOf(*proposer);
  if (live.core->phase() == CommitProtocol::Phase::kActive) {
    view.remaining = std::max(live.deadline - node.now(), Duration::zero());
  }
  view.branches.reserve(live.core->branches().size());
  for (const CommitProtocol::Branch& branch : live.core->branches()) {
    const BranchHolder& holder = live.holders[branch.gid.bqual.branch];
    view.branches.push_back({.gid = branch.gid,
                             .state = StateOf(branch.phase),
                             .agent = holder.agent_id,
                             .detail = proposer != nullptr
                                           ? VoterOf(node, live, *proposer, branch.gid.bqual)
                                           : DetailOf(node, live, branch),
                             .evidence = branch.evidence,
                             .kind = node.KindOf(branch.gid.bqual.resource),
                             .times = holder.times});
  }
  return view;
}

TransactionView ViewOf(const Node& node, const FinishingTransactions& all,
                       const FinishingTransactions::Transaction& finishing) {
  const Decision& decision = finishing.core.decision();
  TransactionView view{
      .gtrid = decision.gtrid,
      .state = StateOf(finishing),
      .outcome = finishing.core.commits() ? Outcome::kCommitted : Outcome::kAborted,
      .label = finishing.label,
      .client_key = std::string(BareKey(decision.client_key)),
      .age = node.now() - finishing.times.begun,
      .mode = decision.branches.front().bqual.mode,
      .times = finishing.times,
      .now = node.now(),
      .trace = finishing.trace};
  for (const PhaseTwo::Branch& branch : finishing.core.branches()) {
    const uint32_t number = branch.decided.bqual.branch;
    const bool known = number < finishing.holders.size();
    const bool pending = branch.phase == PhaseTwo::BranchPhase::kPending;
    view.branches.push_back({.gid = {decision.gtrid, branch.decided.bqual},
                             .state = StateOf(branch),
                             .agent = known ? finishing.holders[number].agent_id : std::string(),
                             .detail = pending ? all.WaitsFor(finishing, branch) : branch.detail,
                             .evidence = branch.decided.evidence,
                             .kind = node.KindOf(branch.decided.bqual.resource),
                             .times = known ? finishing.holders[number].times : BranchTimeline{}});
  }
  return view;
}

}  // namespace assent::coordinator
