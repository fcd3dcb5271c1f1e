// The driver's report on transactions whose decision the coordinator has lost
// (docs/internals/protocols.md 10.1). It needs no database.
#include <set>
#include <utility>
#include <vector>

#include "participant-agent/server/driver/driver.h"

namespace assent::agent {
namespace {

using FactKind = link::BranchFact::Kind;

constexpr size_t kFactsPerPart = 100;

link::BranchFact FactOfVoter(const Gid& gid, const quorum::Voter& voter) {
  // A reader agrees with any outcome, so the outcome that it was told proves nothing.
  if (voter.outcome() == quorum::Value::kCommit && !voter.reader()) {
    return {gid, FactKind::kCommitOrdered};
  }
  if (!voter.accepted()) return {gid, FactKind::kExists};
  const bool commit = voter.accepted()->value == quorum::Value::kCommit;
  return {gid, commit ? FactKind::kAcceptedCommit : FactKind::kAcceptedAbort,
          voter.accepted()->ballot};
}

}  // namespace

std::vector<link::BranchFact> Driver::FactsFor(const link::InspectAsked& asked) const {
  std::set<Gtrid> named;
  for (const link::InspectedBranch& one : asked.branches) named.insert(one.gid.gtrid);
  std::vector<link::BranchFact> facts;
  auto add = [&](link::BranchFact fact) {
    if (journal_.IsOfOtherIncarnation(fact.gid.gtrid) || named.contains(fact.gid.gtrid)) {
      facts.push_back(std::move(fact));
    }
  };
  for (const auto& [gid, word] : journal_.words()) {
    add({gid, word == JournalWord::kDone ? FactKind::kCommitted : FactKind::kCommitOrdered});
  }
  for (const auto& [gid, voter] : seats_.all()) add(FactOfVoter(gid, voter));
  for (const Gid& gid : journal_.coverage().later_attempts()) add({gid, FactKind::kExists});
  for (const auto& [name, resource] : resources_) {
    for (const Gid& gid : resource.witnessed) add({gid, FactKind::kCommitted});
  }
  for (const auto& [gid, live] : live_) {
    // WILL is erased while the database is unreachable.
    if (live.core.committing()) add({gid, FactKind::kCommitOrdered});
    if (const std::string& error = live.core.rollback_error(); !error.empty()) {
      facts.push_back({.gid = gid, .kind = FactKind::kRollbackFails, .detail = error});
    }
  }
  return facts;
}

void Driver::ReportJournal(Peer& peer, const link::InspectAsked& asked) {
  link::JournalReport part;
  for (link::BranchFact& fact : FactsFor(asked)) {
    part.facts.push_back(std::move(fact));
    if (part.facts.size() < kFactsPerPart) continue;
    peer.out.inspected.push_back(
        {.request = asked.request, .more = true, .journal = std::exchange(part, {})});
  }
  const Coverage& coverage = journal_.coverage();
  part.commits = coverage.commits();
  part.attempts = coverage.attempts();
  part.app_finished.assign(coverage.app_finished().begin(), coverage.app_finished().end());
  peer.out.inspected.push_back({.request = asked.request, .journal = std::move(part)});
}

// A forget may have been lost. A leader that has logged END answers these reports with another.
void Driver::RepeatJournal(Peer& peer) {
  for (const auto& [gid, word] : journal_.words()) {
    if (LeaderOf(gid.gtrid) != &peer) continue;
    const Live* live = Find(gid);
    if (live != nullptr && !live->core.over()) continue;  // Listed again: it must be done again.
    if (word == JournalWord::kDone) {
      peer.out.finished.push_back({.gid = gid, .state = BranchState::kCommitted, .detail = ""});
    } else if (live == nullptr && !seats_.Has(gid)) {
      peer.out.finished.push_back({.gid = gid,
                                   .state = BranchState::kCommitting,
                                   .detail = "its agent restarted during the commit"});
    }
  }
}

}  // namespace assent::agent
