#include "coordinator/server/recovery/evidence.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

namespace assent::coordinator {
namespace {

using BranchesByGid = std::map<Gid, KnownBranch>;

void AddLoggedEnds(const EvidenceSources& sources, const Gtrid& gtrid, BranchesByGid* known) {
  if (const auto* finishing = sources.finishing.Find(gtrid)) {
    for (const PhaseTwo::Branch& branch : finishing->core.branches()) {
      KnownBranch& one = (*known)[{gtrid, branch.decided.bqual}];
      if (branch.phase != PhaseTwo::BranchPhase::kPending) one.end = branch.end;
    }
  }
  if (const std::vector<Heuristic>* strays = sources.node.table().FindStrays(gtrid)) {
    for (const Heuristic& stray : *strays) (*known)[stray.gid].end = stray.end;
  }
}

void AddJournals(const EvidenceSources& sources, const Inspections::Findings& findings,
                 Evidence* evidence, BranchesByGid* known) {
  using Kind = link::BranchFact::Kind;
  evidence->journals = findings.journals;
  for (auto [it, end] = findings.facts.equal_range(evidence->gtrid); it != end; ++it) {
    evidence->journals[it->second.agent].facts.push_back(it->second.fact);
  }
  for (const auto& [gid, agent] : sources.recorded.ReportedCommits(evidence->gtrid)) {
    evidence->journals[agent].facts.push_back({gid, Kind::kCommitted});
  }
  for (const auto& [agent, journal] : evidence->journals) {
    for (const link::BranchFact& fact : journal.facts) {
      // WILL alone counts as a commit only if the database does not list the branch.
      const bool committed =
          fact.kind == Kind::kCommitted ||
          (fact.kind == Kind::kCommitOrdered && findings.Answered(fact.gid.bqual.resource));
      if (!committed) continue;
      std::optional<BranchEnd>& end = (*known)[fact.gid].end;
      if (!end || end == BranchEnd::kHazard) end = BranchEnd::kCommitted;
    }
  }
}

std::string AttemptsGap(const Node& node, const Inspections::Findings& findings, const Gid& gid) {
  const std::set<std::string> agents = node.CatalogEntry(gid.bqual.resource).agents;
  if (agents.empty()) return "its resource has no known agent (start one)";
  for (const UnaskedResource& one : findings.unread) {
    if (agents.contains(one.agent)) return "agent " + one.agent + ": " + one.reason;
  }
  for (const UnaskedResource& one : findings.unasked) {
    if (one.resource == "*") return one.reason;
  }
  for (const auto& [agent, journal] : findings.journals) {
    if (agents.contains(agent) && !journal.attempts.Covers(gid.gtrid))
      return "the journal of agent " + agent + " has a gap";
  }
  return node.table().state().catalog.shrunk ? "an agent was removed from the catalog" : "";
}

void MarkReplacedAttempts(const Node& node, const Inspections::Findings& findings,
                          Evidence* evidence) {
  std::map<uint32_t, uint32_t> newest;  // Attempts, by branch number.
  auto note = [&newest](const Bqual& bqual) {
    newest[bqual.branch] = std::max(newest[bqual.branch], bqual.attempt);
  };
  for (const KnownBranch& known : evidence->branches) note(known.gid.bqual);
  for (const auto& [agent, journal] : evidence->journals) {
    for (const link::BranchFact& fact : journal.facts) note(fact.gid.bqual);
  }
  for (KnownBranch& known : evidence->branches) {
    known.replaced = known.gid.bqual.attempt < newest[known.gid.bqual.branch];
    // A three-phase commit has no branches of applications, and so no second attempts.
    if (known.end == BranchEnd::kCommitted || known.gid.bqual.mode == Mode::kQuorum) continue;
    known.attempts_gap = AttemptsGap(node, findings, known.gid);
  }
}

void AddMissing(const Node& node, const Inspections::Findings& findings, Evidence* evidence) {
  for (const UnaskedResource& one : findings.unread) {
    evidence->missing.push_back("agent " + one.agent + ": " + one.reason);
  }
  for (const UnaskedResource& one : findings.unasked) {
    evidence->missing.push_back(
        one.resource == "*" ? one.reason : "resource " + one.resource + ": " + one.reason);
  }
  for (const KnownBranch& known : evidence->branches) {
    const std::string& resource = known.gid.bqual.resource;
    if (node.HasResource(resource)) continue;
    evidence->missing.push_back("resource " + resource +
                                " is not in the catalog (start its agent)");
  }
}

}  // namespace

std::vector<link::InspectedBranch> RecordedBranches(const EvidenceSources& sources,
                                                    const Gtrid& gtrid) {
  std::vector<link::InspectedBranch> branches;
  if (const auto* finishing = sources.finishing.Find(gtrid)) {
    for (const PhaseTwo::Branch& branch : finishing->core.branches()) {
      branches.push_back({{gtrid, branch.decided.bqual}, branch.decided.evidence});
    }
  }
  if (const std::vector<Heuristic>* strays = sources.node.table().FindStrays(gtrid)) {
    for (const Heuristic& stray : *strays) branches.push_back({stray.gid});
  }
  return branches;
}

Evidence CollectEvidence(const EvidenceSources& sources, const Gtrid& gtrid,
                         const Inspections::Findings& findings) {
  const Node& node = sources.node;
  Evidence evidence{.gtrid = gtrid, .decision = DecisionStatus(node, gtrid)};
  const bool unknown = evidence.decision != Evidence::Decision::kKnown;
  BranchesByGid known;
  AddLoggedEnds(sources, gtrid, &known);
  if (unknown) AddJournals(sources, findings, &evidence, &known);
  for (auto& [gid, branch] : known) {
    if (auto found = findings.of.find(gid); found != findings.of.end()) {
      branch.found = found->second.found;
    }
  }
  for (auto [it, end] = findings.listed.equal_range(gtrid); it != end; ++it) {
    KnownBranch& branch = known[it->second.gid];
    if (!branch.Prepared()) branch.found = branch::Found::kPrepared;
  }
  const DecisionTable::LoggedState word = node.table().LoggedStateOf(gtrid);
  const bool committed =
      word == DecisionTable::LoggedState::kUnfinished || word == DecisionTable::LoggedState::kEnded;
  for (auto& [gid, branch] : known) {
    branch.gid = gid;
    branch.answer = sources.recorded.AnswerFor(gid);
    branch.replaced = committed && !node.table().ListsCommit(gid);
    evidence.branches.push_back(std::move(branch));
  }
  if (!unknown) return evidence;
  MarkReplacedAttempts(node, findings, &evidence);
  AddMissing(node, findings, &evidence);
  evidence.catalog_shrunk = node.table().state().catalog.shrunk;
  auto ordered = [&](bool commit) {
    return node.table().state().acts.ResolvedBefore(ToString(gtrid), ~uint64_t{0}, !commit) ==
           commit;
  };
  evidence.operator_committed = ordered(true);
  evidence.operator_rolled_back = ordered(false);
  return evidence;
}

std::string RollbackError(const Gid& gid, const Inspections::Findings& findings) {
  for (auto [it, end] = findings.facts.equal_range(gid.gtrid); it != end; ++it) {
    const auto& [agent, fact] = it->second;
    if (fact.gid == gid && fact.kind == link::BranchFact::Kind::kRollbackFails) {
      return "agent " + agent + " can't roll it back: " + fact.detail;
    }
  }
  return "";
}

void ReleaseEvidence(Node& node, const Inspections::Findings& findings) {
  if (!node.Ready() || !findings.unasked.empty() || !findings.unread.empty()) return;
  for (const auto& [gtrid, reported] : findings.facts) {
    if (DecisionStatus(node, gtrid) != Evidence::Decision::kLost ||
        findings.listed.contains(gtrid) || node.table().FindStrays(gtrid) != nullptr) {
      continue;
    }
    if (AgentRegistry::Link* link = node.agents().FindAgent(reported.agent)) {
      link->gathered.forget.push_back(reported.fact.gid);
    }
  }
}

}  // namespace assent::coordinator
