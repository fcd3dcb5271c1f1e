// The driver's half that faces coordinators and databases.
#include <algorithm>
#include <bitset>
#include <utility>

#include "base/check.h"
#include "base/config/options.h"
#include "base/failpoint.h"
#include "base/log/log.h"
#include "participant-agent/server/driver/driver.h"

namespace assent::agent {
namespace {

// How long a hello waits for databases to be probed, so that most agents say all at once.
constexpr auto kProbePatience = std::chrono::seconds(2);

// The coordinator's abort after a deadline may come so long before our own clock has it.
constexpr auto kDeadlineNear = std::chrono::milliseconds(100);

// A rollback that has failed for this long is reported as a problem of its resource.
constexpr auto kRollbackPatience = std::chrono::seconds(5);

// Of the cluster's coordinators.
constexpr uint32_t kGroupsMax = 64;

// Witnesses of a resource that the group was asked about and has not answered for.
constexpr size_t kUnforgottenMax = 100'000;

}  // namespace

Driver::Peer* Driver::PeerOf(const CoordinatorLink* from) {
  for (Peer& peer : peers_) {
    if (peer.link == from) return &peer;
  }
  return nullptr;
}

void Driver::Dial(const std::string& target, uint32_t group) {
  peers_.push_back({.link = dialler_->Dial(target), .group = group});
  if (group == 0) metrics_.SetLinkUp(target, false);
}

void Driver::DialFurther(const std::string& target, uint32_t groups) {
  groups = std::min(groups, kGroupsMax);
  groups_ = std::max(groups_, groups);
  for (uint32_t group = 1; group < groups; ++group) {
    const bool dialled = std::any_of(peers_.begin(), peers_.end(), [&](const Peer& peer) {
      return !peer.left && peer.group == group && peer.link->target() == target;
    });
    if (dialled) continue;
    Dial(target, group);
    SayHelloTo(peers_.back());
  }
}

void Driver::SayHelloTo(const Peer& peer) {
  AgentHello hello = hello_;
  hello.group = peer.group;
  peer.link->SetHello(hello);
}

// A link that was left stays, silent, until the agent ends: its last events may still come.
void Driver::Redial(const CoordinatorList::Change& change) {
  for (const std::string& target : change.leave) {
    for (Peer& peer : peers_) {
      if (peer.left || peer.link->target() != target) continue;
      LogInfo("coordinator_left", {{"coordinator", target}});
      peer.left = true;
      peer.accepted = false;
      peer.leader = false;
      peer.out = {};
      peer.link->Stop();
    }
    metrics_.DropLink(target);
  }
  for (const std::string& target : change.dial) {
    LogInfo("coordinator_learned", {{"coordinator", target}});
    Dial(target);
    SayHelloTo(peers_.back());
  }
}

Driver::Peer* Driver::Leader(uint32_t group) {
  Peer* best = nullptr;
  for (Peer& peer : peers_) {
    if (peer.group != group) continue;
    if (peer.accepted && peer.leader && (best == nullptr || peer.term > best->term)) best = &peer;
  }
  return best;
}

bool Driver::AllAreLed() const {
  std::bitset<kGroupsMax> led;
  for (const Peer& peer : peers_) {
    if (peer.accepted && peer.leader) led.set(peer.group);
  }
  return led.count() == groups_;
}

void Driver::SayHello() {
  hello_due_.reset();
  hello_ = {.agent_id = options_.agent_id,
            .incarnation = journal_.agent_incarnation(),
            .resources = {},
            .version = std::string(Version()),
            .peer = {},
            .voter_address =
                options_.voter_address.empty() ? options_.voter_listen : options_.voter_address,
            .inspects = true,
            .queries = true,
            .overrules = true,
            .makes_tables = true,
            .reports_journal = true};
  for (const ResourceOptions& resource : options_.resources) {
    hello_.configured.push_back(resource.name);
  }
  if (journal_.pin().has_value() && !binding_.repin()) {
    hello_.cluster_uuid = journal_.pin()->uuid;
    hello_.group_incarnation = journal_.pin()->group_incarnation;
  }
  for (const auto& [name, resource] : resources_) {
    if (!resource.report.has_value() || !resource.refusal.empty()) continue;
    hello_.resources.push_back({.name = name,
                                .kind = std::string(KindOf(resource).name),
                                .identity = resource.report->identity,
                                .server = resource.report->server,
                                .user = resource.options.user});
  }
  for (Peer& peer : peers_) {
    peer.accepted = false;
    peer.leader = false;
    peer.out = {};
    SayHelloTo(peer);
  }
}

// What the server calls itself weighs more than what the configuration calls it.
const adapters::Kind& Driver::KindOf(const Resource& resource) {
  const adapters::Kind* kind =
      resource.report.has_value() ? adapters::KindOfServer(resource.report->server) : nullptr;
  if (kind == nullptr) kind = adapters::FindKind(resource.options.kind);
  ASSENT_CHECK(kind != nullptr);  // The options allow no other name.
  return *kind;
}

// One that was never reached may.
bool Driver::TiesPrepared(const Resource& resource) {
  return !resource.report.has_value() || resource.report->ties_prepared;
}

bool Driver::CheckPin(Peer& peer, const link::GroupIdentity& group) {
  const ClusterPin heard{
      .cluster = group.cluster, .uuid = group.cluster_uuid, .group_incarnation = group.incarnation};
  if (!IsClusterName(heard.cluster) || heard.uuid.empty()) {
    LogNews(LogLevel::kError, "link_refused", peer.link->target(),
            {{"coordinator", peer.link->target()}, {"error", "its welcome names no cluster"}});
    return false;
  }
  const std::optional<ClusterPin>& pin = journal_.pin();
  // That it meets who it knows uses up no permission: a node of the group before may answer first.
  if (pin == heard) return true;
  if (pin.has_value() && !binding_.MayLeave(pin->cluster, heard.cluster, !resources_.empty())) {
    LogNews(LogLevel::kError, "link_refused", peer.link->target(),
            {{"coordinator", peer.link->target()},
             {"error", "it belongs to another cluster, or its group was restored or set up anew"},
             {"pinned_cluster", pin->cluster},
             {"pinned_uuid", pin->uuid},
             {"pinned_group_incarnation", pin->group_incarnation},
             {"cluster", heard.cluster},
             {"uuid", heard.uuid},
             {"group_incarnation", heard.group_incarnation},
             {"remedy", "if that is meant, start the agent once with --repin"}});
    return false;
  }
  if (Status status = journal_.Pin(heard); !status.ok()) {
    LogNews(LogLevel::kError, "pin_failed", "pin", {{"error", status.message()}});
    return false;
  }
  LogInfo("pinned", {{"cluster", heard.cluster},
                     {"uuid", heard.uuid},
                     {"group_incarnation", heard.group_incarnation}});
  LeaveOthers(peer);
  return true;
}

// The pin has changed: who was welcome before is of the group that is left, and so is its term.
void Driver::LeaveOthers(const Peer& welcome) {
  binding_.Left();
  for (Peer& peer : peers_) {
    if (&peer == &welcome || !peer.accepted) continue;
    peer.accepted = false;
    peer.leader = false;
    peer.out = {};
    peer.link->Refuse();
  }
}

void Driver::On(LinkWelcomed& event) {
  Peer& peer = *PeerOf(event.from);
  if (peer.left) return;
  peer.out = {};
  const bool meant = peer.group == 0 || event.welcome.group.group == peer.group;
  peer.accepted = meant && CheckPin(peer, event.welcome.group);
  if (!peer.accepted) {
    peer.link->Refuse();
    return;
  }
  LogInfo("link_up", {{"coordinator", peer.link->target()},
                      {"term", event.welcome.leadership.term},
                      {"leader", event.welcome.leadership.leader}});
  peer.takes_lock_waits = event.welcome.takes_lock_waits;
  peer.leader = false;  // What it missed is said again, also to the same leader.
  for (const auto& [name, resource] : resources_) {
    if (!resource.trouble.empty()) peer.out.troubles.push_back({name, resource.trouble});
  }
  SetLeadership(peer, event.welcome.leadership);
  if (resources_.empty()) StartResources();
  if (peer.group != 0) return;  // Group 0 tells of nodes and groups.
  DialFurther(peer.link->target(), event.welcome.groups);
  Redial(coordinators_.Welcomed(peer.link->target(), event.welcome.node_id, event.welcome.members,
                                clock_.Now()));
}

void Driver::On(LinkDown& event) {
  Peer& peer = *PeerOf(event.from);
  if (peer.left) return;
  if (peer.accepted) LogInfo("link_down", {{"coordinator", peer.link->target()}});
  peer.accepted = false;
  peer.leader = false;
  peer.out = {};
  if (peer.group == 0) Redial(coordinators_.Down(peer.link->target(), clock_.Now()));
}

void Driver::SetLeadership(Peer& peer, const link::LeadershipNews& leadership) {
  const bool came = leadership.leader && (!peer.leader || peer.term != leadership.term);
  peer.leader = leadership.leader;
  peer.term = leadership.term;
  if (peer.leader) {
    binding_.LeaderCame(peer.term, peer.group);
    // An older leader does not say what it has issued, nor that applications finish branches.
    if (leadership.next_seq.has_value()) {
      journal_.LeaderSeen({.cluster = journal_.pin()->cluster,
                           .incarnation = journal_.pin()->group_incarnation,
                           .group = peer.group,
                           .epoch = peer.term,
                           .seq = *leadership.next_seq});
    }
  }
  if (came && Leader(peer.group) == &peer) LeaderCame(peer);
}

void Driver::LeaderCame(Peer& peer) {
  // Steps post, and may make room by erasing what was over before; nothing is added meanwhile.
  for (auto& [gid, live] : live_) {
    if (LeaderOf(gid.gtrid) != &peer) continue;
    const bool left = gid.gtrid.incarnation != journal_.pin()->group_incarnation;
    if (left || gid.gtrid.epoch < peer.term) Deliver(gid, live, LaterEpochAnnounced{});
    // The leader before may not have known that the transaction has ended.
    live.rollback = Live::Rollback::kUntold;
    Deliver(gid, live, agent::LeaderCame{});
    // The abort may have been lost with the link, and its locks would stay until the deadline.
    // (An app-held one holds none here, and is asked about when its database lists it.)
    if (live.core.phase() == Branch::Phase::kOpen && !live.core.app_held()) {
      peer.out.inquiries.push_back({.gid = gid});
    }
  }
  RepeatJournal(peer);
  TellSeats(peer);
  for (const auto& [request_id, key] : registering_) SendRegister(openings_.at(key));
  for (auto& [name, resource] : resources_) {
    if (peer.group == 0) resource.locks.LeaderCame();
    resource.database->AskAllNow();
  }
}

void Driver::On(LinkSaid& event) {
  Peer& peer = *PeerOf(event.from);
  if (!peer.accepted) return;
  const AgentOutput& said = event.said;
  if (said.leadership.has_value()) SetLeadership(peer, *said.leadership);
  for (const std::string& name : said.app_finished) {
    if (resources_.contains(name)) journal_.AppFinishes(name);
  }
  for (const link::RegisterAnswer& registered : said.registered) Registered(registered);
  for (const link::PrepareOrder& order : said.prepares) Prepare(peer, order);
  // A branch that is not known here may be over and forgotten since: only the latest leader knows.
  const bool latest = peer.leader && binding_.IsNewest(peer.term, peer.group);
  for (const link::FinishOrder& order : said.finishes) {
    if (latest || Find(order.gid) != nullptr) Finish(order);
  }
  for (const link::InquiryReply& answer : said.answers) Answered(answer, latest);
  for (const Gid& gid : said.absent) AnswerAbsent(peer, gid);
  for (const Gid& gid : said.forget) Forget(gid);
  AnswerVoters(peer, said.voter_asks);
  for (const link::InspectAsked& asked : said.inspects) Inspect(peer, asked);
  for (const link::ExamineAsked& asked : said.examines) Examine(peer, asked);
  for (const link::QueryAsked& asked : said.queries) Query(peer, asked);
  for (const link::LocksAsked& asked : said.lock_looks) {
    const auto resource = resources_.find(asked.resource);
    if (resource != resources_.end()) LookAtLocks(resource->second, asked, peer.group);
  }
  if (said.members.has_value() && peer.group == 0) {
    Redial(coordinators_.Told(peer.link->target(), *said.members, clock_.Now()));
  }
}

Driver::Resource* Driver::ResourceOf(const Gid& gid) {
  if (journal_.pin().has_value() && gid.gtrid.cluster == journal_.pin()->cluster) {
    auto it = resources_.find(gid.bqual.resource);
    if (it != resources_.end()) return &it->second;
  }
  const std::string text = ToString(gid);
  LogNews(LogLevel::kWarning, "foreign_gid", text, {{"gid", text}});
  return nullptr;
}

void Driver::Prepare(Peer& peer, const link::PrepareOrder& order) {
  const Gid& gid = order.gid;
  Live* live = Find(gid);
  if (order.app_held.has_value()) {
    Resource* resource = live == nullptr ? ResourceOf(gid) : nullptr;
    if (resource != nullptr) {
      live = &AdoptAppHeld(gid, *resource, SessionOf(*order.app_held));
    } else if (live != nullptr) {
      NoteAppHeld(*live, *order.app_held);
    }
  }
  const bool bound = order.voters.empty() || live == nullptr || seats_.Bind(gid, order.voters);
  if (live != nullptr && bound) {
    const bool room = live->resource->prepared < PreparedLimit(*live->resource);
    Deliver(gid, *live, PrepareAsked{.room = room});
    return;
  }
  // Never heard of, or lost with the agent's memory: it can't have been prepared by a vote of ours
  // that still counts.
  LogInfo("vote_no", {{"gid", ToString(gid)}, {"cause", CauseName(Cause::kUnknownBranch)}});
  const Refusal refusal{
      .cause = Cause::kUnknownBranch,
      .code = "",
      .message = "agent " + options_.agent_id +
                 (bound ? " does not know the branch: it restarted since, or never opened it"
                        : " has refused the branch: other voters asked it first")};
  peer.out.votes.push_back({.gid = gid, .vote = Vote::kNo, .evidence = "", .failure = refusal});
}

Driver::Live& Driver::Adopt(const Gid& gid, Resource& resource, const std::string& evidence) {
  Live& live = live_[gid];
  live.resource = &resource;
  live.core = Branch::Adopted(evidence, journal_.WordOn(gid), resource.scan.EvidenceOf(gid));
  live.since = clock_.Now();
  ++resource.prepared;
  return live;
}

void Driver::Finish(const link::FinishOrder& order) {
  const Gid& gid = order.gid;
  Resource* resource = ResourceOf(gid);
  if (resource == nullptr) return;
  if (order.overrule) {
    // Whatever is not being ended here has heard of no decision that this could be against.
    if (Live* live = Find(gid); live != nullptr) {
      Deliver(gid, *live, Overruled{order.commit ? Decision::kCommit : Decision::kAbort});
    }
    return;
  }
  if (FinishReader(order)) return;
  if (order.commit && order.evidence.empty() && seats_.Has(gid) &&
      !journal_.EvidenceOf(gid).empty()) {
    return FinishWithOwnEvidence(order);
  }
  // An operator's order is for a branch that was just listed: memory must not answer it.
  if (const Live* ended = Find(gid);
      ended != nullptr && order.evidence.empty() && journal_.IsOfOtherIncarnation(gid.gtrid) &&
      ended->core.phase() == Branch::Phase::kFinished && !ended->core.heuristic()) {
    Erase(gid);
  }
  Live* live = Find(gid);
  if (live != nullptr) {
    if (order.app_held.has_value()) NoteAppHeld(*live, *order.app_held);
  } else {
    // Prepared by another agent, or before this one was started: the database knows.
    live = order.app_held.has_value() ? &AdoptAppHeld(gid, *resource, SessionOf(*order.app_held))
                                      : &Adopt(gid, *resource, order.evidence);
    live->left_behind = resource->scan.LeftBehind(gid);
    LogInfo("recovery", {{"gtrid", ToString(gid.gtrid)},
                         {"resource", gid.bqual.resource},
                         {"decision", order.commit ? "commit" : "abort"}});
  }
  const std::string listed = resource->scan.EvidenceOf(gid);
  if (order.commit) {
    Deliver(gid, *live, CommitTold{.evidence = order.evidence, .listed = listed});
  } else {
    const bool late = clock_.Now() + kDeadlineNear >= live->deadline;
    if (late && live->core.working()) Deliver(gid, *live, DeadlinePassed{});
    Deliver(gid, *live,
            AbortTold{.evidence = order.evidence,
                      .listed = listed,
                      .grace = live->core.app_finishes() && TiesPrepared(*resource),
                      .deadlock = order.deadlock});
    if (order.deadlock && order.app_held.has_value()) {
      const branch::LockWait* wait =
          resource->locks.WaitOf(order.app_held->connection_id, gid.gtrid);
      if (wait != nullptr) resource->database->EndWait(*wait);
    }
  }
}

// Whoever ends it without the coordinator that counted the vote doesn't have its evidence. The
// journal's has to be there after a power cut that comes behind the commit.
void Driver::FinishWithOwnEvidence(link::FinishOrder order) {
  order.evidence = journal_.EvidenceOf(order.gid);
  const Gid gid = order.gid;
  journal_.WhenVoteForced(gid, [this, order = std::move(order)] {
    if (seats_.Has(order.gid)) Finish(order);
  });
}

void Driver::Answered(const link::InquiryReply& answer, bool latest) {
  using link::AgentAnswer;
  const Gid& gid = answer.gid;
  Resource* resource = ResourceOf(gid);
  if (resource == nullptr || AnsweredOfWitness(*resource, answer, latest)) return;
  const MonotonicTime now = clock_.Now();
  switch (answer.answer) {
    case AgentAnswer::kCommit:
    case AgentAnswer::kAbort: {
      // It was asked about, and has ended and been forgotten since. If it is listed all the same,
      // the next scan asks again.
      const Live* live = Find(gid);
      const bool claimed = live != nullptr && !live->core.unclaimed();
      if (!claimed && !resource->scan.Lists(gid) && !seats_.Has(gid) &&
          !resource->unforgotten.contains(gid)) {
        return;
      }
      // Told for a prepared branch; an open one hears of its end otherwise.
      Finish({.gid = gid,
              .commit = answer.answer == AgentAnswer::kCommit,
              .evidence = answer.evidence});
      return;
    }
    case AgentAnswer::kHazard:
    case AgentAnswer::kForeign: {
      resource->scan.Answered(gid, LastAnswer::kLeaveAlone, now);
      const std::string text = ToString(gid);
      LogNews(LogLevel::kError, "left_prepared", text,
              {{"gid", text},
               {"answer", answer.answer == AgentAnswer::kHazard ? "HAZARD" : "FOREIGN"},
               {"inspect", KindOf(*resource).hand_sql(gid).inspect},
               {"remedy",
                "nobody can tell what was decided: compare the databases, then finish it "
                "by hand"}});
      return;
    }
    case AgentAnswer::kPending:
    case AgentAnswer::kLeftToApp:
      // The decision will be told.
      resource->scan.Answered(gid, LastAnswer::kPending, now);
      if (Live* live = answer.answer == AgentAnswer::kPending ? Find(gid) : nullptr) {
        Deliver(gid, *live, StillUndecided{});
      }
      return;
    case AgentAnswer::kRetry:
      resource->scan.Answered(gid, LastAnswer::kRetry, now);
      return;
  }
}

bool Driver::AnsweredOfWitness(Resource& resource, const link::InquiryReply& answer, bool latest) {
  using link::AgentAnswer;
  // A restored group has decisions of the one before, and not all that has ended since its backup.
  const bool knows_ends = answer.gid.gtrid.incarnation == journal_.pin()->group_incarnation;
  Live* live = Find(answer.gid);
  if (live != nullptr && live->rollback == Live::Rollback::kAsked) {
    if (latest && answer.answer != AgentAnswer::kRetry) {
      const bool certain = knows_ends && answer.answer != AgentAnswer::kHazard;
      live->rollback = certain ? Live::Rollback::kCertain : Live::Rollback::kUnproven;
      Deliver(answer.gid, *live, agent::LeaderCame{});  // It is told now.
    }
    return true;
  }
  if (!resource.unforgotten.contains(answer.gid)) return false;
  if (answer.answer != AgentAnswer::kHazard) return answer.answer == AgentAnswer::kForeign;
  // The group remembers transactions for days.
  if (knows_ends) resource.database->Forget(answer.gid);
  resource.unforgotten.erase(answer.gid);
  return true;
}

void Driver::AnswerAbsent(Peer& peer, const Gid& gid) {
  const Live* live = Find(gid);
  const auto state = claims_.Of(gid, live == nullptr ? nullptr : &live->core, journal_.WordOn(gid));
  if (!state.has_value()) return;
  if (journal_.WordOn(gid) == JournalWord::kWill) {
    LogWarning("commit_unconfirmed", {{"gtrid", ToString(gid.gtrid)}, {"gid", ToString(gid)}});
  }
  peer.out.claims.push_back({gid, *state});
}

void Driver::Forget(const Gid& gid) {
  Live* live = Find(gid);
  if (live != nullptr && !live->core.may_forget()) {
    live->forgotten = live->core.phase() == Branch::Phase::kFinishing;
    return;
  }
  ASSENT_FAILPOINT("agent.forget.before");
  journal_.Forget(gid);
  seats_.Forget(gid);
  auto resource = resources_.find(gid.bqual.resource);
  if (resource != resources_.end() && resource->second.options.witness) {
    resource->second.unforgotten.erase(gid);
    resource->second.witnessed.erase(gid);
    resource->second.database->Forget(gid);
  }
  ASSENT_FAILPOINT("agent.forget.after");
  Erase(gid);
}

size_t Driver::PreparedLimit(const Resource& resource) const {
  const size_t most = resource.report.has_value() ? resource.report->prepared_max : 0;
  if (most == 0) return SIZE_MAX;  // None known.
  return most - std::min(most - 1, std::max<size_t>(1, most / 10));
}

void Driver::StartResources() {
  hello_due_ = clock_.Now() + kProbePatience;
  for (const ResourceOptions& options : options_.resources) {
    auto [it, added] = resources_.try_emplace(options.name, options, Duration(options_.inquiry_age),
                                              journal_.agent_incarnation() + resources_.size());
    it->second.database = factory_(options, journal_.pin()->cluster, metrics_.Of(options.name));
  }
}

void Driver::On(ResourceProbed& event) {
  Resource& resource = resources_.at(event.resource);
  std::string refusal;
  resource.problem.clear();
  for (const adapters::Finding& finding : event.report.findings) {
    const std::string text = finding.name + " is " + finding.value + ": " + finding.remedy;
    LogNews(finding.fatal ? LogLevel::kError : LogLevel::kWarning,
            finding.fatal ? "resource_refused" : "resource_finding",
            event.resource + "/" + finding.name,
            {{"resource", event.resource},
             {"setting", finding.name},
             {"value", finding.value},
             {"remedy", finding.remedy}});
    if (finding.fatal) refusal += (refusal.empty() ? "" : "; ") + text;
    if (finding.urgent) resource.problem = finding.name + ": " + finding.value;
  }
  const bool moved =
      resource.report.has_value() && resource.report->identity != event.report.identity;
  const std::vector<std::string>& before = event.report.predecessors;
  if (moved && std::find(before.begin(), before.end(), resource.report->identity) != before.end()) {
    LogWarning("resource_taken_over", {{"resource", event.resource},
                                       {"from", resource.report->identity},
                                       {"by", event.report.identity}});
  } else if (moved) {
    // A finding of the database's own says more.
    if (refusal.empty()) {
      refusal = "its database was " + resource.report->identity + " and is now " +
                event.report.identity +
                ": point the resource back, or restart the agent if that is "
                "meant";
      LogNews(LogLevel::kError, "resource_refused", event.resource,
              {{"resource", event.resource}, {"error", refusal}});
    }
    event.report = *resource.report;
  }
  const bool news = !resource.report.has_value() || resource.refusal != refusal ||
                    resource.report->server != event.report.server ||
                    resource.report->identity != event.report.identity;
  resource.report = std::move(event.report);
  resource.refusal = std::move(refusal);
  resource.unreachable.clear();
  if (news) {
    news_.Over(event.resource + "/unreachable");
    SayReady(event.resource);
  }
  const bool all_known = std::all_of(resources_.begin(), resources_.end(),
                                     [](const auto& r) { return r.second.report.has_value(); });
  if (news && (all_known || !hello_due_.has_value())) SayHello();
}

void Driver::SayReady(const std::string& name) {
  const Resource& resource = resources_.at(name);
  if (!resource.refusal.empty()) return;
  LogInfo("resource_ready", {{"resource", name},
                             {"server", resource.report->server},
                             {"identity", resource.report->identity},
                             {"prepared_max", resource.report->prepared_max}});
}

void Driver::TellTrouble(const std::string& name) {
  Resource& resource = resources_.at(name);
  const auto stuck = std::ranges::find_if(live_, [&](const auto& one) {
    const Live& live = one.second;
    return live.resource == &resource && !live.core.rollback_error().empty() &&
           clock_.Now() - live.since > kRollbackPatience;
  });
  std::string trouble;
  if (!resource.refusal.empty()) {
    trouble = "it is not served: " + resource.refusal;
  } else if (!resource.unreachable.empty()) {
    trouble = (resource.refuses_us ? "the database refuses the agent: "
                                   : "the database can't be reached: ") +
              resource.unreachable;
  } else if (!journal_.Trouble().empty()) {
    trouble = "its agent takes no new branches: it " + journal_.Trouble();
  } else if (resource.lost > 0) {
    trouble = "the database has lost commits: " + std::to_string(resource.lost) +
              ", the last of transaction " + ToString(resource.last_lost) +
              "; the agent's log names each, as committed_branch_missing";
  } else if (resource.scan.left_count() >= PreparedLimit(resource)) {
    trouble = "the database has no room for more prepared branches: see assentctl in-doubt list";
  } else if (stuck != live_.end()) {
    trouble = "an aborted branch can't be rolled back, and keeps its locks: see assentctl orphans";
  } else if (!resource.problem.empty()) {
    trouble = "when it was last tried: " + resource.problem + "; assentctl doctor " + name +
              " has the remedy, and tries it again";
  } else if (!own_trouble_.empty()) {
    trouble = "its agent goes on, but see to this: " + own_trouble_;
  }
  if (trouble == resource.trouble) return;
  resource.trouble = std::move(trouble);
  for (Peer& peer : peers_) {
    if (peer.accepted) peer.out.troubles.push_back({name, resource.trouble});
  }
}

void Driver::On(ResourceUnreachable& event) {
  Resource& resource = resources_.at(event.resource);
  LogNews(event.refused ? LogLevel::kError : LogLevel::kWarning,
          event.refused ? "resource_refused" : "resource_unreachable",
          event.resource + "/unreachable", {{"resource", event.resource}, {"error", event.detail}});
  resource.unreachable = event.detail.empty() ? "unknown" : event.detail;
  resource.refuses_us = event.refused;
  TellTrouble(event.resource);
}

void Driver::On(ResourceListed& event) {
  Resource& resource = resources_.at(event.resource);
  if (news_.Over(event.resource + "/unreachable")) SayReady(event.resource);
  TellTrouble(event.resource);  // Only now: one that is probed may still fail to list.
  std::vector<ListedBranch> listed;
  listed.reserve(event.listed.size());
  for (adapters::PreparedBranch& branch : event.listed) {
    if (seats_.Has(branch.gid) && journal_.EvidenceOf(branch.gid).empty()) {
      journal_.Prepared(branch.gid, branch.evidence);
    }
    if (Live* live = Find(branch.gid); live != nullptr && live->since < event.began) {
      Deliver(branch.gid, *live, StillListed{});
    }
    listed.push_back({.gid = std::move(branch.gid), .evidence = std::move(branch.evidence)});
  }
  auto know = [this](const Gid& gid) -> Known {
    const Live* live = Find(gid);
    if (live == nullptr && journal_.WordOn(gid) == JournalWord::kDone) {
      return {.knowledge = Knowledge::kOver};  // Before a restart.
    }
    if (live == nullptr || live->core.unclaimed()) return {};
    switch (live->core.phase()) {
      case Branch::Phase::kOpen:
      case Branch::Phase::kPreparing:
      case Branch::Phase::kRollingBack:
        return {.knowledge = Knowledge::kAtWork, .since = live->since};
      case Branch::Phase::kPrepared:
        return {.knowledge = Knowledge::kPrepared, .since = live->since};
      case Branch::Phase::kFinishing:
        return {.knowledge = Knowledge::kFinishing, .since = live->since};
      case Branch::Phase::kFinished:
      case Branch::Phase::kGone:
        break;
    }
    return {.knowledge = Knowledge::kOver, .since = live->since};
  };
  std::vector<ListedBranch> waiting;
  for (const auto& [gid, live] : live_) {
    if (live.resource == &resource && live.core.phase() == Branch::Phase::kPrepared) {
      waiting.push_back({.gid = gid, .evidence = live.core.evidence()});
    }
  }
  ScanVerdict verdict = resource.scan.Listed(listed, event.began, event.ask_all, know, waiting);
  for (const Gid& gid : verdict.relisted) {
    LogWarning("listed_again", {{"gid", ToString(gid)}, {"resource", event.resource}});
    std::optional<AppSession> app;
    if (Live* live = Find(gid)) {
      openings_.erase(live->open_key);
      if (live->core.remembers_session()) app = live->app;
    }
    live_.erase(gid);
    if (journal_.WordOn(gid) != JournalWord::kNothing) claims_.CommitUndone(gid);
    journal_.EraseWord(gid);  // What was done is undone.
    claims_.ListedAgain(gid);
    if (app.has_value()) {
      // Prepared after its abort, most likely. Who rolls it back must know the session that may
      // hold it; beyond that nothing is claimed of it.
      Deliver(gid, AdoptAppHeld(gid, resource, *app), DeadlinePassed{});
    }
  }
  for (const Gid& gid : verdict.gone) {
    Live* live = Find(gid);
    // Of a stranger it is no news to people: most likely another agent has finished its own; nor of
    // one that its application ends.
    const bool news = live != nullptr && !live->core.unclaimed() && !live->core.app_finishes();
    Log(news ? LogLevel::kWarning : LogLevel::kDebug, "prepared_branch_gone",
        {{"gid", ToString(gid)}, {"resource", event.resource}});
    if (live != nullptr) {
      Deliver(gid, *live, Vanished{});
      continue;
    }
    Peer* leader = LeaderOf(gid.gtrid);
    if (leader == nullptr) continue;
    const Refusal lost{.cause = Cause::kConnectionLost,
                       .code = "",
                       .message = "the database listed this prepared branch and does no more"};
    leader->out.lost.push_back({.gid = gid, .failure = lost});
  }
  // Without a leader: the next one is told of all.
  for (const ListedBranch& branch : verdict.inquire) {
    if (Peer* leader = LeaderOf(branch.gid.gtrid))
      leader->out.inquiries.push_back({.gid = branch.gid, .evidence = branch.evidence});
  }
  // Answers can be lost with their leader; what is still there is asked about again.
  if (resource.unforgotten.size() > kUnforgottenMax) resource.unforgotten.clear();
  // Of a transaction that has ended the answer is a forget. One that has not is carried out, which
  // shows that the branch has committed.
  for (const Gid& gid : event.unforgotten) {
    if (journal_.IsOfOtherIncarnation(gid.gtrid) && resource.witnessed.size() < kUnforgottenMax) {
      resource.witnessed.insert(gid);
    }
    Peer* leader = LeaderOf(gid.gtrid);
    if (leader == nullptr) continue;
    leader->out.inquiries.push_back({.gid = gid, .evidence = {}, .voter = true});
    resource.unforgotten.insert(gid);
  }
}

}  // namespace assent::agent
