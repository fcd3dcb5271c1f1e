// The driver's part in questions of operators: it adds what the journal knows, and sends the
// answers to whoever asked.
#include <algorithm>
#include <utility>

#include "adapters/common/witness.h"
#include "base/types/self_check.h"
#include "participant-agent/server/driver/driver.h"

namespace assent::agent {
namespace {

std::string NoSuchResource(const std::string& agent, const std::string& resource) {
  return "agent " + agent + " serves no resource " + resource;
}

// In one item of a message. With locks and waiting sessions each may have some ten kilobytes.
constexpr size_t kBranchesMax = 10;

}  // namespace

void Driver::Inspect(Peer& peer, const link::InspectAsked& asked) {
  if (asked.journal) return ReportJournal(peer, asked);
  auto resource = resources_.find(asked.resource);
  if (resource == resources_.end()) {
    peer.out.inspected.push_back(
        {.request = asked.request, .problem = NoSuchResource(options_.agent_id, asked.resource)});
    return;
  }
  if (asked.position) return resource->second.database->TellPosition(peer.link, asked.request);
  adapters::InspectRequest request{.list_all = asked.list_all};
  for (const link::InspectedBranch& one : asked.branches) {
    const Live* live = Find(one.gid);
    const std::string& known =
        one.evidence.empty() && live != nullptr ? live->core.evidence() : one.evidence;
    // Its witness may have been deleted when its transaction ended, which the group can't tell.
    const bool unproven = one.gid.gtrid.incarnation != journal_.pin()->group_incarnation ||
                          (live != nullptr && live->rollback == Live::Rollback::kUnproven);
    request.branches.push_back(
        {one.gid, unproven ? adapters::WithoutWitness(known) : known, journal_.WordOn(one.gid)});
  }
  resource->second.database->Inspect(peer.link, asked.request, std::move(request));
}

void Driver::On(InspectionDone& event) {
  Peer* peer = PeerOf(event.from);
  if (peer == nullptr || !peer->accepted) return;
  if (!event.answer.ok()) {
    peer->out.inspected.push_back(
        {.request = event.request, .problem = event.answer.status().message()});
    return;
  }
  std::vector<branch::Inspection>& all = *event.answer;
  // MariaDB and MySQL don't say how long a branch has been prepared.
  for (branch::Inspection& one : all) {
    const auto resource = resources_.find(one.gid.bqual.resource);
    if (one.prepared_for || !IsPrepared(one.found) || resource == resources_.end()) continue;
    if (const auto first = resource->second.scan.FirstListed(one.gid)) {
      one.prepared_for = std::chrono::ceil<std::chrono::milliseconds>(clock_.Now() - *first);
    }
  }
  size_t told = 0;
  do {
    const size_t end = std::min(all.size(), told + kBranchesMax);
    link::Inspected part{
        .request = event.request, .more = end < all.size(), .position = event.position};
    std::move(all.begin() + static_cast<ptrdiff_t>(told), all.begin() + static_cast<ptrdiff_t>(end),
              std::back_inserter(part.branches));
    peer->out.inspected.push_back(std::move(part));
    told = end;
  } while (told < all.size());
}

void Driver::On(BranchesMissing& event) {
  for (const branch::Inspection& one : event.lost) {
    LogError("committed_branch_missing",
             {{"gtrid", ToString(one.gid.gtrid)},
              {"resource", event.resource},
              {"gid", ToString(one.gid)},
              {"evidence", one.evidence},
              {"remedy",
               "its transaction was committed, and this database has lost its part: make those "
               "changes here again, as the service's records or the other databases have them"}});
  }
  if (event.earlier) {
    LogError("earlier_commits_unproven",
             {{"resource", event.resource},
              {"remedy",
               "the oldest commit that this agent remembers is missing, so this database may have "
               "lost others before it: compare its data with that of the last hours elsewhere"}});
  }
  metrics_.Of(event.resource).missing.Add(event.lost.size());
  if (!event.lost.empty()) {
    Resource& resource = resources_.at(event.resource);
    resource.lost += event.lost.size();
    resource.last_lost = event.lost.back().gid.gtrid;
    TellTrouble(event.resource);
  }
  if (event.unproven.empty()) return;
  const branch::Inspection& one = event.unproven.back();
  LogNews(LogLevel::kWarning, "committed_branches_unproven", event.resource + "/unproven",
          {{"resource", event.resource},
           {"count", event.unproven.size()},
           {"last", ToString(one.gid)},
           {"evidence", one.evidence}});
}

void Driver::Examine(Peer& peer, const link::ExamineAsked& asked) {
  if (asked.resource.empty()) {
    link::Examined answer{.request = asked.request};
    if (look_at_self_) answer.checks = look_at_self_();
    peer.out.examined.push_back(std::move(answer));
    return;
  }
  auto resource = resources_.find(asked.resource);
  if (resource == resources_.end()) {
    peer.out.examined.push_back(
        {.request = asked.request, .problem = NoSuchResource(options_.agent_id, asked.resource)});
    return;
  }
  resource->second.database->Examine(peer.link, asked);
}

void Driver::On(ExaminationDone& event) {
  if (!event.tried.empty()) {
    resources_.at(event.tried).problem = checkup::FirstProblem(event.answer.checks);
    TellTrouble(event.tried);
    const auto& served = resources_.at(event.tried).report;
    if (served && !event.identities.empty() &&
        std::ranges::count(event.identities, served->identity) == 0) {
      event.answer.checks.push_back(
          {.level = checkup::Level::kProblem,
           .name = "identity",
           .found = "the database was " + served->identity + " and is now " +
                    event.identities.back() + ", so the agent does not serve it",
           .remedy = "point the resource back, or restart the agent if the database was replaced "
                     "on purpose"});
    }
  }
  Peer* peer = PeerOf(event.from);
  if (peer != nullptr && peer->accepted) peer->out.examined.push_back(std::move(event.answer));
}

void Driver::Query(Peer& peer, const link::QueryAsked& asked) {
  auto resource = resources_.find(asked.resource);
  if (resource != resources_.end() && resource->second.options.queries) {
    return resource->second.database->Query(peer.link, asked);
  }
  peer.out.queried.push_back(
      {.request = asked.request,
       .problem = resource == resources_.end()
                      ? NoSuchResource(options_.agent_id, asked.resource)
                      : "its agent's configuration has queries = false for it"});
}

void Driver::On(QueryNews& event) {
  Peer* peer = PeerOf(event.from);
  if (peer != nullptr && peer->accepted) peer->out.queried.push_back(std::move(event.told));
}

}  // namespace assent::agent
