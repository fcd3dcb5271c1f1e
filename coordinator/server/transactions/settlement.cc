#include "coordinator/server/transactions/settlement.h"

#include <utility>

#include "coordinator/server/transactions/transaction_views.h"

namespace assent::coordinator {
namespace {

// A client treats an unknown abort cause as permanent. All clients understand a database's deadlock
// refusal.
std::optional<AbortReason> AsClientKnows(std::optional<AbortReason> reason, bool knows_deadlock) {
  if (reason && reason->cause == AbortCause::kDeadlock && !knows_deadlock) {
    reason->cause = AbortCause::kBranchVotedNo;
  }
  return reason;
}

}  // namespace

void AnswerCallers(Node& node, LiveTransaction& live, const Settle& action) {
  const std::optional<AbortReason> abort = AsClientKnows(action.abort, live.knows_deadlock);
  if (action.outcome == Outcome::kAborted) {
    if (abort) node.aborts().Remember(live.core->gtrid(), *abort);
    for (const CommitWaiter& waiter : live.committers) {
      waiter.Say({.outcome = Outcome::kAborted, .abort = abort});
    }
    live.committers.clear();
  } else {
    CommitAnswer answer{.outcome = action.outcome, .applied = action.read_only};
    if (!action.read_only) {
      for (const CommitProtocol::Branch& branch : live.core->branches()) {
        if (branch.phase != CommitProtocol::BranchPhase::kYes) continue;
        const bool left = branch.app_held && branch.app_held->finisher == Finisher::kApp;
        const bool yours = left && branch.app_held->join.empty();
        const char* by = yours ? "left to the application" : "left to a called service";
        answer.pending.push_back({branch.gid, left ? by : "commit sent", yours});
        if (left) node.agents().NoteAppFinished(branch.gid.bqual.resource);
        if (yours && !branch.voted_itself) {
          answer.pending.back().later_evidence =
              node.LaterEvidenceOf(branch.gid, branch.evidence, branch.stamp);
        }
      }
    }
    // Callers that wait for APPLIED keep waiting in phase two.
    std::vector<CommitWaiter> waiting;
    for (CommitWaiter& waiter : live.committers) {
      if (waiter.for_applied && !action.read_only) {
        waiting.push_back(std::move(waiter));
      } else {
        waiter.Say(answer);
      }
    }
    live.committers = std::move(waiting);
  }
  for (auto& reply : std::exchange(live.rollbackers, {})) {
    reply(RollbackAnswer{.outcome = action.outcome, .abort = abort});
  }
}

FinishingTransactions::Origin TakeOrigin(const Node& node, LiveTransaction& live) {
  std::vector<BranchView> readers;
  if (live.trace && live.trace->recorded) {
    readers = ViewOf(node, live).branches;
    std::erase_if(readers,
                  [](const BranchView& branch) { return branch.state != BranchState::kReadOnly; });
  }
  FinishingTransactions::Origin origin{.label = std::move(live.label),
                                       .times = live.times,
                                       .trace = live.trace,
                                       .readers = std::move(readers),
                                       .waiters = std::move(live.committers),
                                       .holders = std::move(live.holders)};
  for (const CommitProtocol::Branch& branch : live.core->branches()) {
    if (branch.app_held) origin.app_held.emplace(branch.gid.bqual.branch, *branch.app_held);
  }
  return origin;
}

}  // namespace assent::coordinator
