#include "participant-agent/server/driver/orders.h"

#include <utility>

#include "participant-agent/core/branch_rules.h"

namespace assent::agent {
namespace {

// The coordinator's abort for a deadline may arrive this long before the local deadline.
constexpr auto kDeadlineNear = std::chrono::milliseconds(100);

}  // namespace

void Orders::Recall(const Peer& peer, const link::PrepareOrder& order) {
  const Gid& gid = order.gid;
  Resource* resource = resources_.Of(gid);
  // The fence: once its epoch is over here, an unknown branch can no longer be opened.
  if (resource == nullptr || !coordinators_.IsLatestLeader(peer)) return;
  const LiveBranch* live = branches_.Find(gid);
  const bool restarted = order.recall_from != journal_.agent_incarnation();
  auto vote =
      RecalledVote(gid, live != nullptr ? &live->core : nullptr, restarted, resource->scan());
  if (!vote) return;
  if (restarted && vote->vote == Vote::kNo) {
    LogWarning("staged_branch_absent", {{"gtrid", ToString(gid.gtrid)}, {"gid", ToString(gid)}});
  }
  coordinators_.To(peer).votes.push_back(*std::move(vote));
}

void Orders::Prepare(const Peer& peer, const link::PrepareOrder& order) {
  if (order.recall_from != 0) return Recall(peer, order);
  const Gid& gid = order.gid;
  const LiveBranch* live = branches_.Find(gid);
  if (order.app_held.has_value()) {
    Resource* resource = live == nullptr ? resources_.Of(gid) : nullptr;
    if (resource != nullptr) {
      live = &branches_.AdoptAppHeld(gid, *resource, *order.app_held);
    } else if (live != nullptr) {
      branches_.NoteAppHeld(gid, *order.app_held);
    }
  }
  const bool bound = order.voters.empty() || live == nullptr || seats_.Bind(gid, order.voters);
  if (live != nullptr && bound) {
    branches_.Deliver(gid, PrepareAsked{.room = live->resource->CanPrepare()});
    return;
  }
  // The branch was never opened here, or was lost in a restart: no vote of this agent for it still
  // counts.
  LogInfo("vote_no", {{"gid", ToString(gid)}, {"cause", CauseName(Cause::kUnknownBranch)}});
  const Refusal refusal{
      .cause = Cause::kUnknownBranch,
      .code = "",
      .message = "agent " + options_.agent_id +
                 (bound ? " does not know the branch: it has restarted, or never opened it"
                        : " has refused the branch: a ballot arrived before Prepare")};
  coordinators_.To(peer).votes.push_back(
      {.gid = gid, .vote = Vote::kNo, .evidence = "", .failure = refusal});
}

void Orders::Finish(const link::FinishOrder& order) {
  const Gid& gid = order.gid;
  Resource* resource = resources_.Of(gid);
  if (resource == nullptr) return;
  if (order.overrule) {
    // An unknown branch has no decision to overrule.
    branches_.Deliver(gid, Overruled{order.commit ? Decision::kCommit : Decision::kAbort});
    return;
  }
  if (FinishReader(order)) return;
  if (order.commit && order.evidence.empty() && seats_.Has(gid) &&
      !journal_.EvidenceOf(gid).empty()) {
    return FinishWithOwnEvidence(order);
  }
  // An operator's order is for a branch that was just listed: memory must not answer it.
  if (const LiveBranch* ended = branches_.Find(gid);
      ended != nullptr && order.evidence.empty() && journal_.IsOfOtherIncarnation(gid.gtrid) &&
      ended->core.phase() == Branch::Phase::kFinished && !ended->core.heuristic()) {
    branches_.Erase(gid);
  }
  const LiveBranch* live = branches_.Find(gid);
  if (live != nullptr) {
    if (order.app_held.has_value()) branches_.NoteAppHeld(gid, *order.app_held);
  } else {
    // Prepared by another agent, or before this one was started: the database knows.
    live = &branches_.Adopt(order, *resource);
    LogInfo("recovery", {{"gtrid", ToString(gid.gtrid)},
                         {"resource", gid.bqual.resource},
                         {"decision", order.commit ? "commit" : "abort"}});
  }
  const std::string listed = resource->scan().EvidenceOf(gid);
  if (order.commit) {
    if (order.missing) branches_.NoteMissing(gid);
    branches_.Deliver(gid, CommitReceived{.evidence = order.evidence, .listed = listed});
  } else {
    const bool late = clock_.Now() + kDeadlineNear >= live->deadline;
    if (late && live->core.working()) branches_.Deliver(gid, DeadlinePassed{});
    branches_.Deliver(gid,
                      AbortReceived{.evidence = order.evidence,
                                    .listed = listed,
                                    .grace = live->core.app_finishes() && resource->TiesPrepared(),
                                    .deadlock = order.deadlock});
    if (order.deadlock && order.app_held.has_value()) {
      locks_.EndWait(*resource, order.app_held->connection_id, gid.gtrid);
    }
  }
}

void Orders::On(FinishDone& event) {
  const LiveBranch* live = branches_.Find(event.gid);
  if (live == nullptr) return;
  const auto* answer = std::get_if<FinishAnswered>(&event.answer);
  if (answer != nullptr && (answer->finish == branch::Finish::kTransient ||
                            answer->finish == branch::Finish::kRefused)) {
    const std::string gid = ToString(event.gid);
    log_.Write(answer->finish == branch::Finish::kRefused ? LogLevel::kError : LogLevel::kDebug,
               "finish_waits", gid, {{"gid", gid}, {"detail", answer->detail}});
  }
  std::visit([&](const auto& answered) { branches_.Deliver(event.gid, answered); }, event.answer);
  if (live->forgotten && live->core.hazard()) branches_.Forget(event.gid);
}

void Orders::AskVoters(const Peer& peer, const std::vector<link::VoterAsked>& asks) {
  for (link::VoterAsked asked : asks) {
    if (!coordinators_.IsLatestLeader(peer)) asked.enlisted_in = 0;
    seats_.Ask(asked, [this, &peer](link::VoterReplied reply) {
      if (peer.accepted) coordinators_.To(peer).voter_replies.push_back(std::move(reply));
    });
  }
}

bool Orders::FinishReader(const link::FinishOrder& order) {
  if (!seats_.Has(order.gid)) return false;
  seats_.Learn(order.gid, order.commit ? quorum::Value::kCommit : quorum::Value::kAbort);
  if (!seats_.IsReader(order.gid)) return false;
  if (AgentInput* leader = coordinators_.ToLeader(order.gid.gtrid)) {
    const auto state = order.commit ? BranchState::kCommitted : BranchState::kRolledBack;
    leader->finished.push_back({.gid = order.gid, .state = state, .detail = ""});
  }
  return true;
}

// Only the coordinator that counted the vote has its evidence. The journal's copy must be durable
// before the commit, to survive a power failure after it.
void Orders::FinishWithOwnEvidence(link::FinishOrder order) {
  order.evidence = journal_.EvidenceOf(order.gid);
  const Gid gid = order.gid;
  journal_.WhenVoteForced(gid, [this, order = std::move(order)] {
    if (seats_.Has(order.gid)) Finish(order);
  });
}

}  // namespace assent::agent
