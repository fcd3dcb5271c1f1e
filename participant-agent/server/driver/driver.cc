#include "participant-agent/server/driver/driver.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "participant-agent/core/branch_rules.h"

namespace assent::agent {
namespace {

// How often an idle driver checks for silent links.
constexpr auto kTick = std::chrono::milliseconds(500);

// The events that a database's threads post under the name of its resource.
template <typename E, typename... Listed>
constexpr bool kIsAnyOf = (std::is_same_v<E, Listed> || ...);
template <typename E>
constexpr bool kIsOfResource = kIsAnyOf<E, LooksDone, RoleChecked, LocksRead, SessionsRead,
                                        ResourceProbed, ResourceUnreachable, ResourceListed,
                                        BranchesMissing, OutboxChecked, DestinationsChanged>;

}  // namespace

Driver::Driver(const Options& options, Journal& journal, const Clock& clock,
               DatabaseFactory factory, EventInbox& inbox)
    : journal_(journal),
      clock_(clock),
      inbox_(inbox),
      metrics_(options.sessions_max),
      log_(clock),
      coordinators_(options, journal, clock, log_, metrics_),
      resources_(options, journal, clock, log_, metrics_, std::move(factory)),
      seats_(journal, *this),
      branches_(options, journal, clock, timers_, coordinators_, resources_, seats_, *this),
      openings_(options, clock, timers_, coordinators_, resources_, branches_),
      statements_(branches_, openings_),
      votes_(options, log_, resources_, branches_),
      locks_(options, clock, log_, timers_, coordinators_, resources_, branches_,
             journal.agent_incarnation()),
      orders_(options, journal, clock, log_, coordinators_, resources_, seats_, branches_, locks_),
      recovery_(journal, clock, log_, coordinators_, resources_, seats_, branches_, orders_),
      health_(journal, clock, log_, metrics_, coordinators_, resources_, branches_),
      operators_(options, journal, clock, coordinators_, resources_, seats_, branches_, health_) {
  journal_.OnForced(
      [&inbox](Journal::ForcedNews news) { inbox.PostAndWake(JournalForced{std::move(news)}); });
}

void Driver::Run() {
  Begin();
  inbox_.Run([this](std::vector<Event> events) { return Round(std::move(events)); },
             [this] { Shutdown(); });
}

void Driver::Begin() {
  if (coordinators_.bound()) {
    changes_.Start();
  } else {
    SendHello();  // Without resources, to learn which cluster this is.
  }
}

MonotonicTime Driver::Round(std::vector<Event> events) {
  for (Event& event : events) {
    std::visit(
        [this]<typename E>(E& e) {
          if constexpr (kIsOfResource<E>) {
            if (resources_.Find(e.resource) == nullptr) return;  // It has been removed.
          }
          On(e);
        },
        event);
  }
  const MonotonicTime now = clock_.Now();
  while (const std::optional<Timer> timer = timers_.PopDue(now)) Fire(*timer);
  const MonotonicTime asks_again =
      seats_.Tick(now, [this](uint32_t group) { return coordinators_.Leader(group) != nullptr; });
  journal_.Tend(now);
  health_.Tick(now);
  sessions_.Tick(now);
  policy_.Tick(now);
  owners_.Tick(now);
  changes_.Tick(now);
  seats_.Flush();
  if (const auto due = coordinators_.hello_due(); due && now >= *due) SendHello();
  coordinators_.Tick(now);
  for (auto& [name, resource] : resources_.all()) resource.FlushLookups();
  const MonotonicTime watches_again = locks_.Tick(now);
  coordinators_.Flush();
  coordinators_.PublishGauges();
  metrics_.SetJournal(journal_);
  metrics_.SetVotes(seats_);
  resources_.PublishGauges();
  return std::min({clock_.Now() + kTick, asks_again, watches_again, timers_.next(),
                   coordinators_.hello_due().value_or(MonotonicTime::max())});
}

void Driver::Fire(const Timer& timer) {
  switch (timer.kind) {
    case Timer::Kind::kDeadline:
      return branches_.Deliver(timer.gid, DeadlinePassed{});
    case Timer::Kind::kGrace:
      return branches_.Deliver(timer.gid, GracePassed{});
    case Timer::Kind::kRegister:
      return openings_.RegistrationTimedOut(timer.request_id);
  }
}

void Driver::Shutdown() {
  const CallError stopping{.code = Code::kUnavailable,
                           .reason = Reason::kNone,
                           .message = "the agent is stopping",
                           .retry_delay_ms = 500};
  resources_.Stop();
  owners_.Tick(MonotonicTime::max());
  openings_.FailAll(stopping);
  statements_.FailAll(stopping);
  votes_.FailAll(stopping);
  branches_.Clear();
  journal_.Close();
}

void Driver::SetLeadership(const Peer& peer, const link::LeadershipNews& leadership) {
  if (!coordinators_.SetLeadership(peer.link, leadership)) return;
  policy_.OnLeader(peer);
  changes_.OnNewLeader(peer);
  branches_.OnNewLeader(peer);
  recovery_.OnNewLeader(peer);
  sessions_.OnNewLeader(peer);
  openings_.ResendRegistrations();
  for (auto& [name, resource] : resources_.all()) {
    if (peer.group == 0) locks_.OnNewLeader(name);
    resource.database().AskAllNow();
  }
}

void Driver::On(RollbackDone& event) {
  branches_.Deliver(event.gid, SessionRolledBack{.session_lost = event.session_lost});
}

void Driver::On(VotersReplied& event) {
  for (const link::VoterReplied& reply : event.replies) seats_.Take(reply);
}

void Driver::On(LinkWelcomed& event) {
  const Peer* peer = coordinators_.Accept(event, resources_.started());
  if (peer == nullptr) return;
  policy_.Welcomed(*peer, event.welcome.policy);
  health_.RepeatTo(*peer);
  SetLeadership(*peer, event.welcome.leadership);
  if (!resources_.started()) changes_.Start();
  coordinators_.Discover(*peer, event.welcome);
}

void Driver::On(LinkMessage& event) {
  const Peer* from = coordinators_.Accepted(event.from);
  if (from == nullptr) return;
  const Peer& peer = *from;
  const AgentOutput& said = event.said;
  if (said.policy.has_value()) policy_.Take(*said.policy);
  if (said.leadership.has_value()) SetLeadership(peer, *said.leadership);
  for (const std::string& name : said.app_finished) {
    if (resources_.Find(name) != nullptr) journal_.AppFinishes(name);
  }
  for (const history::Query& query : said.history_checks) {
    Resource* resource = resources_.Find(query.resource);
    if (resource == nullptr) continue;
    // The checks of single votes do not name their group.
    if (query.incarnation != 0 && coordinators_.Leader(0) == &peer) {
      if (Outbox* outbox = resource->database().outbox()) outbox->Accepted(query.run);
    }
    if (auto report = resource->CheckHistory(peer.link, query)) {
      coordinators_.To(peer).histories.push_back(*std::move(report));
    }
  }
  for (const link::OwnerAnswer& answer : said.owner_answers) owners_.Answered(answer);
  for (const link::RegisterAnswer& registered : said.registered) openings_.Registered(registered);
  for (const link::PrepareOrder& order : said.prepares) orders_.Prepare(peer, order);
  // A branch that is not known here may be over and forgotten since: only the latest leader knows.
  const bool latest = coordinators_.IsLatestLeader(peer);
  for (const link::FinishOrder& order : said.finishes) {
    if (latest || branches_.Find(order.gid) != nullptr) orders_.Finish(order);
  }
  for (const link::InquiryReply& answer : said.answers) {
    if (const auto order = sessions_.RollbackWithSession(answer)) {
      orders_.Finish(*order);
    } else {
      recovery_.Answered(answer, latest);
    }
  }
  for (const Gid& gid : said.absent) recovery_.AnswerAbsent(peer, gid);
  for (const Gid& gid : said.forget) branches_.Forget(gid);
  orders_.AskVoters(peer, said.voter_asks);
  for (const link::InspectAsked& asked : said.inspects) operators_.Inspect(peer, asked);
  for (const link::ExamineAsked& asked : said.examines) operators_.Examine(peer, asked);
  for (const link::QueryAsked& asked : said.queries) {
    operators_.Query(peer, asked, policy_.enforced());
  }
  for (const link::LocksAsked& asked : said.lock_looks) locks_.Ask(asked, peer.group);
  sessions_.Hear(said);
  for (const std::string& name : said.released) changes_.Released(peer, name);
  outboxes_.Take(peer, said);
  for (const link::BatchPart& part : said.batch_parts) {
    if (!run_batch_) break;
    run_batch_(part, [this, link = peer.link](link::BatchPartDone done) {
      if (const Peer* to = coordinators_.Accepted(link))
        coordinators_.To(*to).batch_parts.push_back(std::move(done));
    });
  }
  if (said.members.has_value()) coordinators_.SetMembers(peer, *said.members);
}

void Driver::On(ResourceProbed& event) {
  const bool changed = resources_.At(event.resource).Probed(event);
  outboxes_.Probed(resources_.At(event.resource));
  if (!changed) return;
  // Each hello restarts the links, so an outbox and its services are announced together.
  if (outboxes_.ProbeServices()) return coordinators_.DeferHello(clock_.Now() + kProbeTimeout);
  if (resources_.AllProbed() || !coordinators_.hello_due()) SendHello();
}

void Driver::On(ResourceUnreachable& event) {
  resources_.At(event.resource).Unreachable(event);
  health_.Update(event.resource);
}

void Driver::On(ResourceListed& event) {
  resources_.At(event.resource).Listed();
  health_.Update(event.resource);  // Not after the probe: the listing could still have failed.
  recovery_.On(event);
}

void Driver::On(DestinationsChanged& event) {
  Resource& resource = resources_.At(event.resource);
  if (resource.leaving()) return;  // They may be meant for another database with its name.
  LogInfo("destinations_renewed", {{"resource", event.resource}});
  resource.database().RenewOutbox();
  if (resource.report().has_value()) outboxes_.Probed(resource);
}

void Driver::On(HistoryChecked& event) {
  const Peer* peer = coordinators_.Accepted(event.from);
  if (peer != nullptr) coordinators_.To(*peer).histories.push_back(std::move(event.report));
}

bool Driver::IsUnasked(const Gid& gid) {
  const LiveBranch* live = branches_.Find(gid);
  return live != nullptr && MayRefuseVote(live->core);
}

void Driver::End(const Gid& gid, quorum::Value outcome) {
  orders_.Finish({.gid = gid, .commit = outcome == quorum::Value::kCommit});
}

void Driver::OnVote(const Gid& gid, const LiveBranch& live, Verdict verdict) {
  if (live.core.app_held()) return votes_.Complete(gid, std::move(verdict));
  statements_.SetVerdict(gid, live, std::move(verdict));
}

void Driver::OnOver(const Gid& gid, const LiveBranch& live) {
  statements_.DropLargeReplies(gid, live);
}

void Driver::OnErase(const Gid& gid, const LiveBranch& live) {
  openings_.Erase(live.open_key);
  statements_.Erase(gid);
  votes_.Erase(gid);
}

}  // namespace assent::agent
