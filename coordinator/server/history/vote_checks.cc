#include "coordinator/server/history/vote_checks.h"

#include <algorithm>

#include "adapters/common/kinds.h"
#include "adapters/common/own_vote_evidence.h"
#include "base/mutant.h"

namespace assent::coordinator {

bool VoteChecks::IsCurrent(const Gid& gid, const history::Stamp& stamp) const {
  const ResourceHistory* history = node_.table().state().histories.Find(gid.bqual.resource);
  return history == nullptr || history->generation.run == stamp.run ||
         MutantOn(Mutant::kStaleVoteCounts);
}

bool VoteChecks::HasOlderAgent(const std::string& resource) {
  return std::ranges::any_of(node_.agents().AnnouncingLinks(resource), [this](LinkId id) {
    return !node_.agents().Find(id)->hello.checks_history;
  });
}

void VoteChecks::ReadStamps(std::vector<Ticket>& tickets) const {
  std::vector<Ticket> readable;
  readable.reserve(tickets.size());
  for (Ticket& ticket : tickets) {
    history::Stamp stamp = history::TakeStamp(&ticket.evidence);
    if (auto early = adapters::TakePositionBeforePrepare(&ticket.evidence)) {
      stamp.position = *std::move(early);
    }
    if (!stamp.run.empty() && node_.Has(LogFeature::kHistory)) ticket.stamp = std::move(stamp);
    if (ticket.agent_incarnation != 0 || ticket.position.empty() || ReadPosition(ticket)) {
      readable.push_back(std::move(ticket));
    }
  }
  tickets = std::move(readable);
}

bool VoteChecks::ReadPosition(Ticket& ticket) const {
  const adapters::Kind* kind = adapters::FindKind(node_.KindOf(ticket.gid.bqual.resource));
  if (kind == nullptr) return false;
  std::string evidence = ticket.evidence;
  std::optional<std::string> position = kind->read_position(ticket.position, &evidence);
  if (!position) return false;
  if (ticket.stamp.run.empty()) {  // A position has a meaning only within a generation.
    ticket.position.clear();
  } else {
    ticket.evidence = std::move(evidence);
    ticket.stamp.position = *std::move(position);
  }
  return true;
}

bool VoteChecks::LacksPosition(const Ticket& ticket) const {
  const std::string& resource = ticket.gid.bqual.resource;
  const AgentRegistry::Replication replication = node_.agents().ReplicationOf(resource);
  if (!ticket.position.empty() && replication.session_positions) return false;
  const adapters::Kind* kind = adapters::FindKind(node_.KindOf(resource));
  if (kind != nullptr && kind->position_need == adapters::PositionNeed::kAlways) return true;
  if (!replication.synchronous) return false;
  if (kind != nullptr && kind->position_need == adapters::PositionNeed::kWithStandby) return true;
  const HistoryWatch* watch = histories_.Find(resource);
  return !ticket.stamp.run.empty() && watch != nullptr && watch->Serving() != nullptr;
}

void VoteChecks::Filter(std::vector<Ticket>& tickets) {
  std::vector<Ticket> valid;
  valid.reserve(tickets.size());
  for (Ticket& ticket : tickets) {
    const std::string& resource = ticket.gid.bqual.resource;
    const bool unstamped = ticket.stamp.run.empty();
    if (!ticket.read_only && !IsCurrent(ticket.gid, ticket.stamp) &&
        !(unstamped && HasOlderAgent(resource))) {
      continue;
    }
    if (!ticket.read_only && ticket.agent_incarnation == 0 && LacksPosition(ticket)) continue;
    if (!ticket.read_only && !unstamped && histories_.IsUnwatched(ticket.gid)) {
      ticket.stamp.position.insert(0, kUnwatched);
    }
    valid.push_back(std::move(ticket));
  }
  tickets = std::move(valid);
}

void VoteChecks::Deliver(const AgentRegistry::Link& link, const VoteCast& vote) {
  VoteReceived received{vote.gid, link.hello.incarnation, vote.vote, vote.evidence, vote.failure};
  if (node_.Has(LogFeature::kHistory)) received.stamp = vote.stamp;
  // A recalled vote of a parallel commit may have counted already.
  const bool exempt =
      vote.vote != Vote::kYes || !link.hello.checks_history || vote.gid.gtrid.epoch != node_.term();
  const bool refused = link.StandingOf(vote.gid.bqual.resource) == Standing::kRefused;
  if (exempt || (IsCurrent(vote.gid, vote.stamp) && !refused)) {
    if (!received.stamp.run.empty() && histories_.IsUnwatched(vote.gid))
      received.stamp.position.insert(0, kUnwatched);
    return live_.Deliver(vote.gid.gtrid, received);
  }
  held_.try_emplace(vote.gid, Held{.vote = std::move(received), .from = link.id});
  histories_.Recheck(link.id, vote.gid.bqual.resource);
}

void VoteChecks::Take(LinkId link, const history::Report& report) {
  constexpr std::chrono::milliseconds kRetry{100};
  for (auto next = held_.begin(); next != held_.end();) {
    Held& held = next->second;
    const auto current = next++;
    if (held.asked != link || held.request != report.request) continue;
    if (held.probe >= report.presence.size() || !IsCurrent(held.vote.gid, report.now)) {
      held.due = node_.now() + kRetry;
      node_.timers().Add(held.due);
      histories_.Recheck(link, report.resource);
      continue;
    }
    if (report.presence[held.probe] == history::Presence::kPrepared) {
      held.vote.stamp = report.now;
      live_.Deliver(held.vote.gid.gtrid, held.vote);
    } else {
      Refuse(held, "the resource's current server does not have the branch");
    }
    held_.erase(current);
  }
}

void VoteChecks::GoOn() {
  std::map<std::pair<LinkId, std::string>, history::Query> queries;
  for (auto next = held_.begin(); next != held_.end();) {
    const bool over = !live_.contains(next->first.gtrid) || Settle(next->second, queries);
    next = over ? held_.erase(next) : std::next(next);
  }
  for (auto& [to, query] : queries) {
    node_.agents().Find(to.first)->gathered.history_checks.push_back(std::move(query));
    node_.timers().Add(node_.now() + HistoryWatch::kAnswerTimeout);
  }
}

bool VoteChecks::Settle(Held& held,
                        std::map<std::pair<LinkId, std::string>, history::Query>& queries) {
  const std::string& resource = held.vote.gid.bqual.resource;
  const AgentRegistry::Link* voter = node_.agents().Find(held.from);
  if (voter != nullptr && voter->StandingOf(resource) == Standing::kRefused) {
    Refuse(held, voter->WhyRefused(resource));
    return true;
  }
  if (IsCurrent(held.vote.gid, held.vote.stamp)) {
    live_.Deliver(held.vote.gid.gtrid, held.vote);
    return true;
  }
  if (node_.now() < held.due) return false;
  for (const LinkId id : node_.agents().ServingLinks(resource)) {
    const AgentRegistry::Link& link = *node_.agents().Find(id);
    if (!link.hello.checks_history || link.StandingOf(resource) != Standing::kServing) continue;
    history::Query& query = queries[{id, resource}];
    if (query.probes.size() >= ResourceHistory::kRecentMax) break;
    if (query.probes.empty()) query = {node_.limits().draw() | kRequestBit, resource};
    held.asked = id;
    held.request = query.request;
    held.probe = query.probes.size();
    held.due = node_.now() + HistoryWatch::kAnswerTimeout;
    query.probes.push_back({.gid = ToString(held.vote.gid)});
    break;
  }
  return false;
}

void VoteChecks::Refuse(const Held& held, const std::string& why) {
  VoteReceived vote = held.vote;
  vote.vote = Vote::kNo;
  vote.failure = {.cause = branch::Cause::kNotPrimary, .code = "", .message = why};
  const Gtrid& gtrid = vote.gid.gtrid;
  const bool undecided = live_.IsUndecided(gtrid);
  live_.Deliver(gtrid, vote);
  // The protocol sends no ABORT after a no, but this branch is prepared.
  AgentRegistry::Link* voter = node_.agents().Find(held.from);
  if (undecided && !live_.contains(gtrid) && voter != nullptr &&
      vote.gid.bqual.mode == Mode::kTwoPhase) {
    voter->gathered.finishes.push_back({.gid = vote.gid, .commit = false});
  }
}

}  // namespace assent::coordinator
