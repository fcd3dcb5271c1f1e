#include "participant-agent/server/driver/driver.h"

#include <algorithm>
#include <utility>

#include "base/failpoint.h"
#include "base/log/log.h"
#include "base/types/self_check.h"
#include "link/absence_words.h"
#include "participant-agent/server/state/convert.h"
#include "participant-agent/server/state/row_stream.h"

namespace assent::agent {
namespace {

std::vector<std::string> NamesOf(const std::vector<ResourceOptions>& resources) {
  std::vector<std::string> names;
  for (const ResourceOptions& resource : resources) names.push_back(resource.name);
  return names;
}

// How often the silence of links is looked at when nothing else happens.
constexpr auto kTick = std::chrono::milliseconds(500);
constexpr auto kLookAtSelfEvery = std::chrono::seconds(5);
// Answers larger than this are not kept once their branch is over.
constexpr size_t kStoredReplyBytesMax = 4096;

}  // namespace

Driver::Driver(const Options& options, Journal& journal, const Clock& clock,
               DatabaseFactory factory, EventInbox& inbox)
    : options_(options),
      journal_(journal),
      clock_(clock),
      factory_(std::move(factory)),
      inbox_(inbox),
      metrics_(NamesOf(options.resources), options.sessions_max),
      coordinators_(options.coordinators, clock.Now()),
      binding_(journal.agent_incarnation(), options.repin),
      shares_(options.sessions_max, options.session_reservation),
      seats_(journal, *this) {
  journal_.OnForced(
      [&inbox](Journal::ForcedNews news) { inbox.PostAndWake(JournalForced{std::move(news)}); });
}

Driver::~Driver() = default;

void Driver::DialWith(Dialler& dialler) {
  dialler_ = &dialler;
  for (const std::string& target : options_.coordinators) Dial(target);
}

void Driver::Run() {
  Begin();
  inbox_.Run([this](std::vector<Event> events) { return Round(std::move(events)); },
             [this] { Shutdown(); });
}

void Driver::Begin() {
  if (journal_.pin().has_value() && !binding_.repin()) {
    StartResources();
  } else {
    SayHello();  // Without resources, to learn which cluster this is.
  }
}

MonotonicTime Driver::Round(std::vector<Event> events) {
  for (Event& event : events) {
    std::visit([this](auto& e) { On(e); }, event);
  }
  const MonotonicTime now = clock_.Now();
  FireTimers(now);
  const MonotonicTime asks_again = seats_.Tick(now, Leader() != nullptr);
  journal_.Tend(now);
  if (const bool full = !journal_.Trouble().empty(); std::exchange(told_full_, full) != full) {
    for (const auto& [name, resource] : resources_) TellTrouble(name);
  }
  LookAtSelf(now);
  seats_.Flush();
  if (hello_due_.has_value() && now >= *hello_due_) SayHello();
  Redial(coordinators_.Tick(now));
  for (Peer& peer : peers_) peer.link->CheckSilence(now);
  FlushLooks();
  const MonotonicTime watches_again = WatchLocks(now);
  FlushLinks();
  PublishGauges();
  MonotonicTime wake = std::min({clock_.Now() + kTick, asks_again, watches_again});
  if (!timers_.empty()) wake = std::min(wake, timers_.begin()->at);
  if (hello_due_.has_value()) wake = std::min(wake, *hello_due_);
  return wake;
}

// Status shows what an examination of this agent would find.
void Driver::LookAtSelf(MonotonicTime now) {
  if (!look_at_self_ || now < looks_at_self_again_) return;
  looks_at_self_again_ = now + kLookAtSelfEvery;
  const std::string trouble = checkup::FirstProblem(look_at_self_());
  if (std::exchange(own_trouble_, trouble) == trouble) return;
  for (const auto& [name, resource] : resources_) TellTrouble(name);
}

void Driver::PublishGauges() {
  metrics_.linked_to_leader.Set(AllAreLed() ? 1 : 0);
  for (const Peer& peer : peers_) {
    if (!peer.left && peer.group == 0) metrics_.SetLinkUp(peer.link->target(), peer.accepted);
  }
  metrics_.SetJournal(journal_);
  metrics_.SetVotes(seats_);
  for (const ResourceOptions& options : options_.resources) {
    std::optional<CallError> error = WhyNotServed(options.name);
    if (!error.has_value()) error = WhyNotJournaled();
    metrics_.Of(options.name).SetWhyNot(error.has_value() ? error->message : "");
  }
  for (auto& [name, resource] : resources_) {
    ResourceMetrics& metrics = metrics_.Of(name);
    metrics.open.Set(static_cast<int64_t>(resource.open));
    metrics.prepared.Set(static_cast<int64_t>(resource.prepared));
    metrics.listed.Set(static_cast<int64_t>(resource.scan.listed_count()));
    metrics.prepared_max.Set(resource.report.has_value() ? resource.report->prepared_max : 0);
    metrics.sessions_in_use.Set(static_cast<int64_t>(resource.database->sessions_in_use()));
    metrics.finishes_waiting.Set(static_cast<int64_t>(resource.database->finishes_waiting()));
  }
}

void Driver::FireTimers(MonotonicTime now) {
  while (!timers_.empty() && timers_.begin()->at <= now) {
    const Timer timer = timers_.extract(timers_.begin()).value();
    switch (timer.kind) {
      case TimerKind::kDeadline:
        if (Live* live = Find(timer.gid)) Deliver(timer.gid, *live, DeadlinePassed{});
        break;
      case TimerKind::kGrace:
        if (Live* live = Find(timer.gid)) Deliver(timer.gid, *live, GracePassed{});
        break;
      case TimerKind::kRegister:
        if (auto it = registering_.find(timer.request_id); it != registering_.end()) {
          RefuseOpening(std::string(it->second),
                        {.code = Code::kUnavailable,
                         .reason = Reason::kNotLeader,
                         .message = "the coordinator did not register the branch in time; retry",
                         .retry_delay_ms = 200});
        }
        break;
    }
  }
}

void Driver::FlushLinks() {
  for (Peer& peer : peers_) {
    if (!peer.out.empty()) peer.link->Send(std::exchange(peer.out, {}));
  }
}

// All that the round wants to know goes into one question.
void Driver::FlushLooks() {
  for (auto& [name, resource] : resources_) {
    if (!resource.looks.empty()) resource.database->LookUp(std::exchange(resource.looks, {}));
  }
}

void Driver::LogNews(LogLevel level, std::string_view event, const std::string& subject,
                     std::initializer_list<LogField> fields) {
  if (!LogEnabled(level)) return;
  std::string text(event);
  for (const LogField& field : fields) text += '\0' + field.value;
  if (news_.Is(subject, text, clock_.Now())) Log(level, event, fields);
}

void Driver::Shutdown() {
  const CallError stopping{.code = Code::kUnavailable,
                           .reason = Reason::kNone,
                           .message = "the agent is stopping",
                           .retry_delay_ms = 500};
  // First all are told to end, then each is awaited; what they still post nobody reads.
  for (auto& [name, resource] : resources_) resource.database->Stop();
  for (auto& [name, resource] : resources_) resource.database.reset();
  for (auto& [key, opening] : openings_) {
    for (const auto& reply : opening.waiting) reply(stopping);
    if (!opening.enlisting) continue;
    for (const auto& reply : opening.enlisting->waiting) reply(stopping);
  }
  for (auto& [gid, live] : live_) {
    for (const auto& reply : live.waiting) reply(stopping);
    if (live.stream != nullptr) live.stream->Fail(stopping);
    AnswerVotes(live, stopping);
  }
  openings_.clear();
  live_.clear();
  journal_.Close();
}

Driver::Live* Driver::Find(const Gid& gid) {
  auto it = live_.find(gid);
  return it == live_.end() ? nullptr : &it->second;
}

void Driver::Deliver(const Gid& gid, Live& live, const BranchEvent& event) {
  const Branch::Phase before = live.core.phase();
  const std::vector<BranchAction> actions = live.core.Step(event);
  Account(gid, live, before);
  for (const BranchAction& action : actions) {
    std::visit([&](const auto& a) { Perform(gid, live, a); }, action);
  }
}

// Counts branches by phase, for the limits, and remembers when the phase changed.
void Driver::Account(const Gid& gid, Live& live, Branch::Phase before) {
  const Branch::Phase after = live.core.phase();
  if (before == after) return;
  live.since = clock_.Now();
  if (before == Branch::Phase::kOpen) {
    // Most branches end long before their deadline.
    timers_.erase({.at = live.deadline, .kind = TimerKind::kDeadline, .gid = gid});
  }
  if (size_t* count = CounterOf(*live.resource, before)) --*count;
  if (size_t* count = CounterOf(*live.resource, after)) ++*count;
  if (live.core.over()) {
    live.resource->scan.Over(gid);
    if (live.core.rolled_back_here()) claims_.RolledBack(gid);
    DropLargeAnswers(live);
    Retire(gid);
  }
}

size_t* Driver::CounterOf(Resource& resource, Branch::Phase phase) {
  switch (phase) {
    case Branch::Phase::kOpen:
    case Branch::Phase::kPreparing:
    case Branch::Phase::kRollingBack:
      return &resource.open;
    case Branch::Phase::kPrepared:
    case Branch::Phase::kFinishing:
      return &resource.prepared;
    case Branch::Phase::kFinished:
    case Branch::Phase::kGone:
      return nullptr;
  }
  return nullptr;
}

// Many branches are remembered when they are over; a result set of megabytes with each is too much.
// Whoever repeats such a call then hears that the transaction takes no more work.
void Driver::DropLargeAnswers(Live& live) {
  live.stored_bytes = 0;
  if (live.stored.bytes() > kStoredReplyBytesMax) {
    live.stored = {};
    live.stored_dropped = true;
  }
  auto opening = openings_.find(live.open_key);
  if (opening != openings_.end() && opening->second.answer.has_value() &&
      opening->second.answer->worked.bytes() > kStoredReplyBytesMax) {
    if (live.core.over()) {
      openings_.erase(opening);
    } else {
      opening->second.answer->worked = {};
      opening->second.results_dropped = true;
    }
  }
}

// Repeats are rare, and each of many open branches may have one: those before give way.
void Driver::KeepLargeAnswer(const Gid& gid, Live& live, size_t bytes) {
  std::erase(large_, gid);
  large_.push_front(gid);
  live.stored_bytes = bytes;
  size_t kept = 0;
  std::erase_if(large_, [&](const Gid& one) {
    Live* other = Find(one);
    if (other == nullptr || other->stored_bytes == 0) return true;  // Replaced since, or gone.
    kept += other->stored_bytes;
    if (kept <= kLargeAnswersMax || other == &live) return false;
    DropLargeAnswers(*other);
    return true;
  });
}

// Memory of what is over is bounded; what must be forgotten explicitly stays until then.
void Driver::Retire(const Gid& gid) {
  retired_.push_back(gid);
  while (retired_.size() > kRememberedMax) {
    const Gid oldest = retired_.front();
    retired_.pop_front();
    Live* live = Find(oldest);
    if (live != nullptr && oldest != gid && live->core.over() && !live->core.needs_forget()) {
      Erase(oldest);
    }
  }
}

void Driver::Erase(const Gid& gid) {
  auto it = live_.find(gid);
  if (it == live_.end()) return;
  Resource& resource = *it->second.resource;
  resource.scan.Ended(gid, clock_.Now());
  if (size_t* count = CounterOf(resource, it->second.core.phase())) --*count;
  openings_.erase(it->second.open_key);
  live_.erase(it);
}

void Driver::Perform(const Gid& gid, Live& live, const InterruptWork&) {
  live.resource->database->Interrupt(live.session, gid);
}

void Driver::Perform(const Gid& gid, Live& live, const RunPrepare&) {
  live.session->Post(PrepareTask{.gid = gid});
}

void Driver::Perform(const Gid& gid, Live& live, const RollBackSession&) {
  live.session->Post(RollBackTask{.gid = gid});
}

void Driver::Perform(const Gid& gid, Live& live, const ReleaseSession&) {
  // A lost connection is closed already, by the thread that saw it.
  GiveSession(*live.resource, gid.gtrid, std::exchange(live.session, nullptr));
}

void Driver::Perform(const Gid& gid, Live&, const SendVote& action) {
  if (action.vote == Vote::kNo) {
    LogInfo("vote_no", {{"gtrid", ToString(gid.gtrid)},
                        {"resource", gid.bqual.resource},
                        {"cause", CauseName(action.refusal.cause)},
                        {"code", action.refusal.code},
                        {"message", action.refusal.message}});
  }
  link::VoteCast vote{.gid = gid, .vote = action.vote, .evidence = action.evidence, .failure = {}};
  if (action.vote == Vote::kNo) vote.failure = action.refusal;
  seats_.Vote(vote, [this, vote] {
    // Without a leader: asked again by the next one.
    if (Peer* leader = LeaderOf(vote.gid.gtrid)) leader->out.votes.push_back(vote);
  });
}

void Driver::Perform(const Gid& gid, Live&, const SendLost& action) {
  LogInfo("branch_lost", {{"gtrid", ToString(gid.gtrid)},
                          {"resource", gid.bqual.resource},
                          {"cause", CauseName(action.refusal.cause)},
                          {"code", action.refusal.code},
                          {"message", action.refusal.message}});
  Peer* leader = LeaderOf(gid.gtrid);
  if (leader == nullptr) return;  // The vote will be no.
  leader->out.lost.push_back({.gid = gid, .failure = action.refusal});
}

void Driver::Perform(const Gid& gid, Live&, const WriteWill&) {
  ASSENT_FAILPOINT("agent.will.before");
  journal_.Will(gid);
  ASSENT_FAILPOINT("agent.will.after");
}

void Driver::Perform(const Gid& gid, Live& live, const WriteDone& action) {
  // DONE can withdraw a hazard, so WILL alone must not turn into it (protocols.md 10.2).
  const bool can_tell = KindOf(*live.resource).remembers_ended || live.resource->options.witness;
  const bool proven = !action.inferred || (can_tell && !action.by_journal);
  if (proven) journal_.Done(gid);
  live.resource->database->Committed(gid, live.core.evidence());
}

void Driver::Perform(const Gid& gid, Live&, const EraseWill&) { journal_.EraseWord(gid); }

void Driver::Perform(const Gid& gid, Live& live, const FinishOnSession& action) {
  live.session->Post(FinishTask{.gid = gid, .action = action});
}

void Driver::Perform(const Gid& gid, Live& live, const FinishInPool& asked) {
  FinishInPool action = asked;
  if (live.left_behind) action.behind = live.resource->scan.PlaceOf(gid);
  std::optional<adapters::AppHeldBranch> app;
  if (live.app.has_value() && action.evidence.empty()) app = AppHeldOf(gid, *live.app);
  if (action.decision == Decision::kCommit && action.evidence.empty() && seats_.Has(gid) &&
      journal_.Trouble().empty()) {
    // A power cut behind the vote has taken its evidence. After one behind the commit nothing but
    // the journal's WILL could tell who committed the branch.
    return journal_.WhenForced([this, gid, action, app = std::move(app)] {
      if (Live* found = Find(gid)) found->resource->database->Finish(gid, action, app);
    });
  }
  live.resource->database->Finish(gid, action, std::move(app));
}

void Driver::Perform(const Gid& gid, Live& live, const ReachDatabase& action) {
  live.resource->database->Reach(gid, action);
}

void Driver::Perform(const Gid& gid, Live& live, const SendFinished& action) {
  using Rollback = Live::Rollback;
  const bool by_witness =
      action.state == BranchState::kHeuristicRollback && !KindOf(*live.resource).remembers_ended;
  if (by_witness && (live.rollback == Rollback::kUntold || live.rollback == Rollback::kAsked)) {
    live.rollback = Rollback::kAsked;
    if (Peer* leader = LeaderOf(gid.gtrid)) {
      // If the transaction has ended, the answer is a forget.
      leader->out.inquiries.push_back({.gid = gid, .evidence = {}, .voter = true});
    }
    return;
  }
  if (live.forgotten && live.core.hazard()) {
    // It was reported as committed before, from the journal. Nobody could settle it any more.
    LogWarning("ended_branch_unproven",
               {{"gtrid", ToString(gid.gtrid)}, {"gid", ToString(gid)}, {"detail", action.detail}});
    return;
  }
  link::FinishReported report{.gid = gid, .state = action.state, .detail = action.detail};
  if (report.state == BranchState::kCommitted && journal_.WordOn(gid) == JournalWord::kWill) {
    report.detail = link::kCommitUnconfirmed;
  }
  if (by_witness && live.rollback == Rollback::kUnproven) {
    report.state = BranchState::kHazard;
    report.detail +=
        ", unless its transaction had ended, which deletes the row and which the group can't tell "
        "any more: look at the data";
  }
  if (live.core.hazard() && claims_.WasCommitUndone(gid)) {
    report.detail += "; it was prepared again after this agent had committed it";
  }
  if (live.core.hazard() && report.detail.ends_with(branch::kUnexplainedAbsence)) {
    // The leader logs `heuristic` unless another agent has finished the branch.
    LogWarning("branch_absent", {{"gtrid", ToString(gid.gtrid)}, {"gid", ToString(gid)}});
  } else if (live.core.heuristic()) {
    LogError("heuristic", {{"gtrid", ToString(gid.gtrid)},
                           {"gid", ToString(gid)},
                           {"state", StateName(report.state)},
                           {"detail", report.detail}});
  }
  Peer* leader = LeaderOf(gid.gtrid);
  if (leader == nullptr) return;  // The decision is told again by the next one.
  leader->out.finished.push_back(std::move(report));
}

}  // namespace assent::agent
