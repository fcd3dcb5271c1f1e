#include "participant-agent/server/driver/operator_requests.h"

#include <algorithm>
#include <utility>

#include "adapters/common/witness.h"
#include "base/types/self_check.h"
#include "participant-agent/core/branch_rules.h"

namespace assent::agent {
namespace {

using FactKind = link::BranchFact::Kind;

constexpr size_t kFactsPerPart = 100;
// Per part. With its locks and waiting sessions, a branch can take tens of kilobytes.
constexpr size_t kBranchesMax = 10;

std::string NoSuchResource(const std::string& agent, const std::string& resource) {
  return "agent " + agent + " serves no resource " + resource;
}

}  // namespace

void OperatorRequests::Inspect(const Peer& peer, const link::InspectAsked& asked) {
  if (asked.journal) return ReportJournal(peer, asked);
  Resource* resource = resources_.Find(asked.resource);
  if (resource == nullptr) {
    coordinators_.To(peer).inspected.push_back(
        {.request = asked.request, .problem = NoSuchResource(options_.agent_id, asked.resource)});
    return;
  }
  if (asked.position) return resource->database().TellPosition(peer.link, asked.request);
  adapters::InspectRequest request{.list_all = asked.list_all, .one_phase = asked.one_phase};
  for (const link::InspectedBranch& one : asked.branches) {
    const LiveBranch* live = branches_.Find(one.gid);
    const std::string& known =
        one.evidence.empty() && live != nullptr ? live->core.evidence() : one.evidence;
    // Its witness may have been deleted when its transaction ended, which the group can't tell.
    const bool unproven = one.gid.gtrid.incarnation != journal_.pin()->group_incarnation ||
                          (live != nullptr && live->rollback.unproven());
    request.branches.push_back(
        {one.gid, unproven ? adapters::WithoutWitness(known) : known, journal_.WordOn(one.gid)});
  }
  resource->database().Inspect(peer.link, asked.request, std::move(request));
}

void OperatorRequests::On(InspectionDone& event) {
  const Peer* peer = coordinators_.Accepted(event.from);
  if (peer == nullptr) return;
  if (!event.answer.ok()) {
    coordinators_.To(*peer).inspected.push_back(
        {.request = event.request, .problem = event.answer.status().message()});
    return;
  }
  std::vector<branch::Inspection>& all = *event.answer;
  // MariaDB and MySQL don't say how long a branch has been prepared.
  for (branch::Inspection& one : all) {
    Resource* resource = resources_.Find(one.gid.bqual.resource);
    if (one.prepared_for || !IsPrepared(one.found) || resource == nullptr) continue;
    if (const auto first = resource->scan().FirstListed(one.gid)) {
      one.prepared_for = std::chrono::ceil<std::chrono::milliseconds>(clock_.Now() - *first);
    }
  }
  size_t sent = 0;
  do {
    const size_t end = std::min(all.size(), sent + kBranchesMax);
    link::Inspected part{
        .request = event.request, .more = end < all.size(), .position = event.position};
    std::move(all.begin() + static_cast<ptrdiff_t>(sent), all.begin() + static_cast<ptrdiff_t>(end),
              std::back_inserter(part.branches));
    coordinators_.To(*peer).inspected.push_back(std::move(part));
    sent = end;
  } while (sent < all.size());
}

void OperatorRequests::Examine(const Peer& peer, const link::ExamineAsked& asked) {
  if (asked.resource.empty()) {
    coordinators_.To(peer).examined.push_back(
        {.request = asked.request, .checks = health_.CheckSelf()});
    return;
  }
  Resource* resource = resources_.Find(asked.resource);
  if (resource == nullptr) {
    coordinators_.To(peer).examined.push_back(
        {.request = asked.request, .problem = NoSuchResource(options_.agent_id, asked.resource)});
    return;
  }
  resource->database().Examine(peer.link, asked);
}

void OperatorRequests::On(ExaminationDone& event) {
  if (resources_.Find(event.tried) != nullptr) {
    resources_.At(event.tried).Examined(checkup::FirstProblem(event.answer.checks));
    health_.Update(event.tried);
    const auto& served = resources_.At(event.tried).report();
    if (served && !resources_.At(event.tried).has_history() && !event.identity.empty() &&
        event.identity != served->identity) {
      event.answer.checks.push_back(
          {.level = checkup::Level::kProblem,
           .name = "identity",
           .found = "the database was " + served->identity + " and is now " + event.identity +
                    ", so the agent does not serve it",
           .remedy = "point the resource at the original database, or restart the agent if the "
                     "database was replaced on purpose"});
    }
  }
  const Peer* peer = coordinators_.Accepted(event.from);
  if (peer != nullptr) coordinators_.To(*peer).examined.push_back(std::move(event.answer));
}

void OperatorRequests::Query(const Peer& peer, const link::QueryAsked& asked,
                             bool policy_enforced) {
  if (policy_enforced && !asked.authorized) {
    return coordinators_.To(peer).queried.push_back(
        {.request = asked.request,
         .problem = "the coordinator has not read the access policy yet: retry"});
  }
  Resource* resource = resources_.Find(asked.resource);
  if (resource != nullptr && resource->options().queries) {
    return resource->database().Query(peer.link, asked);
  }
  coordinators_.To(peer).queried.push_back(
      {.request = asked.request,
       .problem = resource == nullptr
                      ? NoSuchResource(options_.agent_id, asked.resource)
                      : "the agent's configuration has queries = false for this resource"});
}

void OperatorRequests::On(QueryNews& event) {
  const Peer* peer = coordinators_.Accepted(event.from);
  if (peer != nullptr) coordinators_.To(*peer).queried.push_back(std::move(event.told));
}

std::vector<link::BranchFact> OperatorRequests::FactsFor(const link::InspectAsked& asked) const {
  std::set<Gtrid> named;
  for (const link::InspectedBranch& one : asked.branches) named.insert(one.gid.gtrid);
  std::vector<link::BranchFact> facts;
  auto add = [&](link::BranchFact fact) {
    if (journal_.IsOfOtherIncarnation(fact.gid.gtrid) || named.contains(fact.gid.gtrid)) {
      facts.push_back(std::move(fact));
    }
  };
  for (const auto& [gid, word] : journal_.words()) {
    add({gid, word == JournalState::kDone ? FactKind::kCommitted : FactKind::kCommitOrdered});
  }
  for (const auto& [gid, voter] : seats_.all()) add(FactOfVoter(gid, voter));
  for (const Gid& gid : journal_.coverage().later_attempts()) add({gid, FactKind::kExists});
  for (auto& [name, resource] : resources_.all()) {
    for (const Gid& gid : resource.witnesses().proofs()) add({gid, FactKind::kCommitted});
  }
  for (const auto& [gid, live] : branches_.all()) {
    // WILL is erased while the database is unreachable.
    if (live.core.committing()) add({gid, FactKind::kCommitOrdered});
    if (const std::string& error = live.core.rollback_error(); !error.empty()) {
      facts.push_back({.gid = gid, .kind = FactKind::kRollbackFails, .detail = error});
    }
  }
  return facts;
}

void OperatorRequests::ReportJournal(const Peer& peer, const link::InspectAsked& asked) {
  link::JournalReport part;
  for (link::BranchFact& fact : FactsFor(asked)) {
    part.facts.push_back(std::move(fact));
    if (part.facts.size() < kFactsPerPart) continue;
    coordinators_.To(peer).inspected.push_back(
        {.request = asked.request, .more = true, .journal = std::exchange(part, {})});
  }
  const Coverage& coverage = journal_.coverage();
  part.commits = coverage.commits();
  part.attempts = coverage.attempts();
  part.app_finished.assign(coverage.app_finished().begin(), coverage.app_finished().end());
  coordinators_.To(peer).inspected.push_back(
      {.request = asked.request, .journal = std::move(part)});
}

}  // namespace assent::agent
