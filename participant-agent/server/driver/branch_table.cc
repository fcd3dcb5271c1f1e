#include "participant-agent/server/driver/branch_table.h"

#include <utility>

#include "adapters/common/app_held.h"
#include "base/failpoint.h"
#include "participant-agent/core/branch_rules.h"
#include "participant-agent/server/state/convert.h"

namespace assent::agent {
namespace {

// Finished branches that are kept to answer retries.
constexpr size_t kRememberedMax = 20'000;

// Null unless the event can make the branch vote yes.
const history::Stamp* StampIn(const BranchEvent& event) {
  if (const auto* prepared = std::get_if<PrepareAnswered>(&event)) return &prepared->stamp;
  if (const auto* found = std::get_if<LookedUp>(&event); found != nullptr && found->prepared)
    return &found->stamp;
  const auto* ended = std::get_if<WorkEnded>(&event);
  return ended != nullptr && ended->prepared ? &ended->prepared->stamp : nullptr;
}

void NoteDecision(const Gid& gid, const LiveBranch& live, Decision decision) {
  if (Outbox* outbox = live.resource->database().outbox())
    outbox->Decided(gid.gtrid, decision == Decision::kCommit);
}

}  // namespace

const LiveBranch* BranchTable::Find(const Gid& gid) const {
  auto it = live_.find(gid);
  return it == live_.end() ? nullptr : &it->second;
}

void BranchTable::Add(const Gid& gid, Resource& resource, Session* session,
                      const std::string& open_key, Duration remaining) {
  LiveBranch& live = live_[gid];
  live.resource = &resource;
  live.session = session;
  live.open_key = open_key;
  live.since = clock_.Now();
  live.works_since = live.since;
  live.deadline = live.since + remaining;
  timers_.Add({.at = live.deadline, .kind = Timer::Kind::kDeadline, .gid = gid});
}

void BranchTable::Start(StartTask task, access::IdentityPtr opener) {
  if (IsPreparedLater(task.gid)) task.work.prepare = false;
  LiveBranch& live = live_.at(task.gid);
  live.opener = std::move(opener);
  live.read_only = task.options.read_only;
  task.options.deadline = live.deadline;
  live.started_with_work = !task.work.statements.empty();
  live.core.Step(WorkBegan{.prepares = task.work.prepare});
  live.session->Post(std::move(task));
}

void BranchTable::Enlist(const Gid& gid, const AppHeldNews& app_held) {
  LiveBranch& live = live_.at(gid);
  live.app = SessionOf(app_held);
  journal_.Enlisted(gid);
  if (live.app->finishes) journal_.AppFinishes(gid.bqual.resource);
  live.core = Branch::HeldBy({.finishes = live.app->finishes});
}

const LiveBranch& BranchTable::Adopt(const link::FinishOrder& order, Resource& resource) {
  LiveBranch& live = order.app_held.has_value()
                         ? AddAppHeld(order.gid, resource, SessionOf(*order.app_held))
                         : AddPrepared(order.gid, resource, order.evidence);
  live.left_behind = resource.scan().LeftBehind(order.gid);
  return live;
}

void BranchTable::NoteAppHeld(const Gid& gid, const AppHeldNews& app_held) {
  LiveBranch& live = live_.at(gid);
  const HeldSession app = SessionOf(app_held);
  if (app.finishes) journal_.AppFinishes(live.resource->name());
  live.core.Hold({.finishes = app.finishes});
  if (!live.core.app_held()) return;
  if (!live.app.has_value() || live.app->connection_id.empty()) live.app = app;
}

void BranchTable::Deliver(const Gid& gid, const BranchEvent& event) {
  if (auto it = live_.find(gid); it != live_.end()) Step(gid, it->second, event);
}

void BranchTable::Run(const Gid& gid, WorkBegan began, SessionTask task) {
  LiveBranch& live = live_.at(gid);
  live.works_since = clock_.Now();
  live.core.Step(began);
  live.session->Post(std::move(task));
}

void BranchTable::OnNewLeader(const Peer& peer) {
  // A step may erase other, finished branches, but adds none.
  for (auto& [gid, live] : live_) {
    if (coordinators_.LeaderOf(gid.gtrid) != &peer) continue;
    const bool left = gid.gtrid.incarnation != journal_.pin()->group_incarnation;
    if (left || gid.gtrid.epoch < peer.term) Step(gid, live, LaterEpochAnnounced{});
    // The previous leader may not have known that the transaction has ended.
    live.rollback = {};
    Step(gid, live, LeaderConnected{});
    // The abort may have been lost with the link, and its locks would stay until the deadline.
    // (An app-held one holds none here, and is asked about when its database lists it.)
    if (live.core.phase() == Branch::Phase::kOpen && !live.core.app_held()) {
      coordinators_.To(peer).inquiries.push_back({.gid = gid});
    }
  }
}

bool BranchTable::TakeRollbackProof(const link::InquiryReply& reply, bool latest, bool knows_ends) {
  const auto it = live_.find(reply.gid);
  if (it == live_.end() || !it->second.rollback.asked()) return false;
  if (it->second.rollback.Answered(reply.answer, latest, knows_ends)) {
    Step(reply.gid, it->second, LeaderConnected{});  // Repeats the withheld report.
  }
  return true;
}

void BranchTable::Relisted(const Gid& gid, Resource& resource) {
  std::optional<HeldSession> app;
  if (const LiveBranch* live = Find(gid)) {
    listener_.OnErase(gid, *live);
    if (live->core.remembers_session()) app = live->app;
  }
  live_.erase(gid);
  if (journal_.WordOn(gid) != JournalState::kNothing) claims_.CommitUndone(gid);
  journal_.EraseWord(gid);
  claims_.ListedAgain(gid);
  // It was probably prepared after its abort. The rollback needs the session that may hold it;
  // nothing else is assumed about the branch.
  if (app.has_value()) Step(gid, AddAppHeld(gid, resource, *app), DeadlinePassed{});
}

void BranchTable::Forget(const Gid& gid) {
  if (auto it = live_.find(gid); it != live_.end() && !it->second.core.may_forget()) {
    it->second.forgotten = it->second.core.phase() == Branch::Phase::kFinishing;
    return;
  }
  ASSENT_FAILPOINT("agent.forget.before");
  journal_.Forget(gid);
  seats_.Forget(gid);
  Resource* resource = resources_.Find(gid.bqual.resource);
  if (resource != nullptr && resource->options().witness) {
    resource->witnesses().Forget(gid);
    resource->database().Forget(gid);
  }
  ASSENT_FAILPOINT("agent.forget.after");
  Erase(gid);
}

void BranchTable::Erase(const Gid& gid) {
  auto it = live_.find(gid);
  if (it == live_.end()) return;
  Resource& resource = *it->second.resource;
  resource.scan().Ended(gid, clock_.Now());
  resource.Leave(it->second.core.phase());
  listener_.OnErase(gid, it->second);
  live_.erase(it);
}

LiveBranch& BranchTable::AddPrepared(const Gid& gid, Resource& resource,
                                     const std::string& evidence) {
  LiveBranch& live = live_[gid];
  live.resource = &resource;
  live.core = Branch::Adopted(evidence, journal_.WordOn(gid), resource.scan().EvidenceOf(gid));
  live.since = clock_.Now();
  resource.Enter(BranchPhase::kPrepared);
  return live;
}

LiveBranch& BranchTable::AddAppHeld(const Gid& gid, Resource& resource, const HeldSession& app) {
  LiveBranch& live = live_[gid];
  live.resource = &resource;
  live.app = app;
  if (app.finishes) journal_.AppFinishes(gid.bqual.resource);
  live.core = Branch::HeldBy({.finishes = app.finishes}, journal_.WordOn(gid));
  live.since = clock_.Now();
  resource.Enter(BranchPhase::kOpen);
  return live;
}

HeldSession BranchTable::SessionOf(const AppHeldNews& app_held) const {
  return {.connection_id = app_held.connection_id,
          .finishes = app_held.finisher == link::Finisher::kApp,
          .named = clock_.Now() - app_held.age};
}

adapters::AppHeldBranch BranchTable::AppHeldOf(const Gid& gid, const HeldSession& app) const {
  return {.gid = gid,
          .connection_id = app.connection_id,
          .finished_by_app = app.finishes,
          .age = std::chrono::duration_cast<std::chrono::milliseconds>(clock_.Now() - app.named)};
}

void BranchTable::Step(const Gid& gid, LiveBranch& live, const BranchEvent& event) {
  const Branch::Phase before = live.core.phase();
  if (const auto* stamp = StampIn(event); stamp != nullptr && live.stamp.run.empty())
    live.stamp = *stamp;
  const std::vector<BranchAction> actions = live.core.Step(event);
  Account(gid, live, before);
  for (const BranchAction& action : actions) {
    std::visit([&](const auto& a) { Perform(gid, live, a); }, action);
  }
}

// Counts branches by phase, for the limits, and records when the phase changed.
void BranchTable::Account(const Gid& gid, LiveBranch& live, Branch::Phase before) {
  const Branch::Phase after = live.core.phase();
  if (before == after) return;
  live.since = clock_.Now();
  if (before == Branch::Phase::kOpen) {
    // Most branches end long before their deadline.
    timers_.Cancel({.at = live.deadline, .kind = Timer::Kind::kDeadline, .gid = gid});
  }
  live.resource->Leave(before);
  live.resource->Enter(after);
  if (live.core.over()) {
    live.resource->scan().Over(gid);
    if (live.core.rolled_back_here()) claims_.RolledBack(gid);
    NoteDecision(gid, live, Decision::kAbort);
    listener_.OnOver(gid, live);
    Retire(gid);
  }
}

// Bounds the number of finished branches. One that needs a forget stays until it arrives.
void BranchTable::Retire(const Gid& gid) {
  retired_.push_back(gid);
  while (retired_.size() > kRememberedMax) {
    const Gid oldest = retired_.front();
    retired_.pop_front();
    const LiveBranch* live = Find(oldest);
    if (live != nullptr && oldest != gid && live->core.over() && !live->core.needs_forget()) {
      Erase(oldest);
    }
  }
}

void BranchTable::Perform(const Gid& gid, LiveBranch& live, const InterruptWork&) {
  live.resource->database().Interrupt(live.session, gid);
}

void BranchTable::Perform(const Gid& gid, LiveBranch& live, const RunPrepare&) {
  live.session->Post(PrepareTask{.gid = gid});
}

void BranchTable::Perform(const Gid& gid, LiveBranch& live, const RollBackSession&) {
  NoteDecision(gid, live, Decision::kAbort);
  live.session->Post(RollBackTask{.gid = gid});
}

void BranchTable::Perform(const Gid& gid, LiveBranch& live, const ReleaseSession&) {
  // A lost connection is closed already, by the thread that saw it.
  resources_.ReturnSession(*live.resource, gid.gtrid, std::exchange(live.session, nullptr));
}

void BranchTable::Perform(const Gid& gid, LiveBranch& live, const SendVote& action) {
  if (action.vote == Vote::kNo) {
    LogInfo("vote_no", {{"gtrid", ToString(gid.gtrid)},
                        {"resource", gid.bqual.resource},
                        {"cause", CauseName(action.refusal.cause)},
                        {"code", action.refusal.code},
                        {"message", action.refusal.message}});
  }
  link::VoteCast vote{.gid = gid,
                      .vote = action.vote,
                      .evidence = action.evidence,
                      .failure = {},
                      .stamp = live.stamp};
  if (action.vote == Vote::kNo) vote.failure = action.refusal;
  seats_.Vote(vote, [this, vote] {
    // Without a leader the vote is dropped; the next leader asks again.
    if (AgentInput* leader = coordinators_.ToLeader(vote.gid.gtrid)) leader->votes.push_back(vote);
  });
}

void BranchTable::Perform(const Gid& gid, LiveBranch&, const SendLost& action) {
  LogInfo("branch_lost", {{"gtrid", ToString(gid.gtrid)},
                          {"resource", gid.bqual.resource},
                          {"cause", CauseName(action.refusal.cause)},
                          {"code", action.refusal.code},
                          {"message", action.refusal.message}});
  AgentInput* leader = coordinators_.ToLeader(gid.gtrid);
  if (leader == nullptr) return;  // The vote will be no.
  leader->lost.push_back({.gid = gid, .failure = action.refusal});
}

void BranchTable::Perform(const Gid& gid, LiveBranch&, const WriteCommitIntent&) {
  ASSENT_FAILPOINT("agent.will.before");
  journal_.Will(gid);
  ASSENT_FAILPOINT("agent.will.after");
}

void BranchTable::Perform(const Gid& gid, LiveBranch& live, const WriteDone& action) {
  const bool has_evidence =
      live.resource->kind().remembers_ended || live.resource->options().witness;
  if (IsCommitProven(action, has_evidence)) journal_.Done(gid);
  live.resource->database().Committed(gid, live.core.evidence());
}

void BranchTable::Perform(const Gid& gid, LiveBranch&, const EraseCommitIntent&) {
  journal_.EraseWord(gid);
}

void BranchTable::Perform(const Gid& gid, LiveBranch& live, const FinishOnSession& action) {
  NoteDecision(gid, live, action.decision);
  live.session->Post(FinishTask{.gid = gid, .action = action});
}

void BranchTable::Perform(const Gid& gid, LiveBranch& live, const FinishInPool& asked) {
  NoteDecision(gid, live, asked.decision);
  FinishInPool action = asked;
  if (live.left_behind) action.behind = live.resource->scan().PlaceOf(gid);
  if (live.missing) action.evidence = adapters::WithoutAppCommit(std::move(action.evidence));
  std::optional<adapters::AppHeldBranch> app;
  if (live.app.has_value() && action.evidence.empty()) app = AppHeldOf(gid, *live.app);
  if (action.decision == Decision::kCommit && action.evidence.empty() && seats_.Has(gid) &&
      journal_.Trouble().empty()) {
    // A power failure after the vote lost its evidence. After another one, only a durable WILL
    // could show that this agent committed the branch.
    return journal_.WhenForced([this, gid, action, app = std::move(app)] {
      if (const LiveBranch* found = Find(gid)) found->resource->database().Finish(gid, action, app);
    });
  }
  live.resource->database().Finish(gid, action, std::move(app));
}

void BranchTable::Perform(const Gid& gid, LiveBranch& live, const ReachDatabase& action) {
  live.resource->database().Reach(gid, action);
}

void BranchTable::Perform(const Gid& gid, LiveBranch& live, const SendFinished& action) {
  const bool by_witness =
      action.state == BranchState::kHeuristicRollback && !live.resource->kind().remembers_ended;
  if (by_witness && live.rollback.Ask()) {
    if (AgentInput* leader = coordinators_.ToLeader(gid.gtrid)) {
      // If the transaction has ended, the answer is a forget.
      leader->inquiries.push_back({.gid = gid, .evidence = {}, .voter = true});
    }
    return;
  }
  if (live.forgotten && live.core.hazard()) {
    // It was reported as committed before, from the journal. A hazard could no longer be resolved.
    LogWarning("ended_branch_unproven",
               {{"gtrid", ToString(gid.gtrid)}, {"gid", ToString(gid)}, {"detail", action.detail}});
    return;
  }
  link::FinishReported report =
      FinishReport(gid, action,
                   {.word = journal_.WordOn(gid),
                    .rollback_unproven = by_witness && live.rollback.unproven(),
                    .commit_undone = live.core.hazard() && claims_.WasCommitUndone(gid)});
  if (live.core.hazard() && report.detail.ends_with(branch::kUnexplainedAbsence)) {
    // The leader logs `heuristic` unless another agent has finished the branch.
    LogWarning("branch_absent", {{"gtrid", ToString(gid.gtrid)}, {"gid", ToString(gid)}});
  } else if (live.core.heuristic()) {
    LogError("heuristic", {{"gtrid", ToString(gid.gtrid)},
                           {"gid", ToString(gid)},
                           {"state", StateName(report.state)},
                           {"detail", report.detail}});
  }
  AgentInput* leader = coordinators_.ToLeader(gid.gtrid);
  if (leader == nullptr) return;  // The next leader repeats the decision.
  leader->finished.push_back(std::move(report));
}

void BranchTable::Perform(const Gid& gid, LiveBranch& live, const AnswerVote& action) {
  Verdict verdict = action.refusal;
  if (action.vote != Vote::kNo) {
    verdict =
        Ticket{.gid = gid,
               .agent_incarnation = journal_.agent_incarnation(),
               .evidence = live.resource->has_history() ? WithStamp(action.evidence, live.stamp)
                                                        : action.evidence,
               .read_only = action.vote == Vote::kReadOnly};
  }
  listener_.OnVote(gid, live, std::move(verdict));
}

void BranchTable::Perform(const Gid& gid, LiveBranch& live, const LookUp& action) {
  live.resource->QueueLookup({.branch = AppHeldOf(gid, *live.app), .attempt = action.attempt});
}

void BranchTable::Perform(const Gid& gid, LiveBranch&, const AwaitApplication&) {
  timers_.Add(
      {.at = clock_.Now() + options_.finish_grace, .kind = Timer::Kind::kGrace, .gid = gid});
}

}  // namespace assent::agent
