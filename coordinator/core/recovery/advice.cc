#include "coordinator/core/recovery/advice.h"

#include <algorithm>
#include <set>

#include "base/mutant.h"

namespace assent::coordinator {
namespace {

using FactKind = link::BranchFact::Kind;

std::string BranchName(const Gid& gid) { return "branch " + ToString(gid.bqual); }

// The functions that return a string return an empty one if there is no such evidence.
std::string ProofOfCommit(const Evidence& evidence) {
  for (const KnownBranch& known : evidence.branches) {
    if (known.Committed()) return BranchName(known.gid) + " is already committed";
  }
  for (const auto& [agent, journal] : evidence.journals) {
    for (const link::BranchFact& fact : journal.facts) {
      if (fact.kind == FactKind::kCommitted || fact.kind == FactKind::kCommitOrdered) {
        return "agent " + agent + " was instructed to commit " + BranchName(fact.gid);
      }
    }
  }
  return evidence.operator_committed ? "an operator has ordered it committed" : "";
}

std::string ObstacleToCommit(const Evidence& evidence) {
  for (const KnownBranch& known : evidence.branches) {
    if (known.replaced && known.Committed()) {
      return BranchName(known.gid) + " was replaced by a later attempt";
    }
    if (!known.replaced && known.RolledBack()) {
      return BranchName(known.gid) + " is already rolled back";
    }
  }
  return evidence.operator_rolled_back ? "an operator has ordered it rolled back" : "";
}

// If the voters have chosen an outcome, the accepted proposal of the highest ballot has it.
bool VotersFavorCommit(const Evidence& evidence) {
  const link::BranchFact* highest = nullptr;
  for (const auto& [agent, journal] : evidence.journals) {
    for (const link::BranchFact& fact : journal.facts) {
      if (fact.kind != FactKind::kAcceptedCommit && fact.kind != FactKind::kAcceptedAbort) continue;
      if (highest == nullptr || highest->ballot < fact.ballot) highest = &fact;
    }
  }
  return highest != nullptr && highest->kind == FactKind::kAcceptedCommit;
}

// Why a branch may have ended without a trace, although every database and agent has answered.
std::string BlindSpot(const Evidence& evidence) {
  if (evidence.decision == Evidence::Decision::kExpired) {
    return "it is older than the retention period, and agents keep no record of ended transactions";
  }
  if (evidence.decision == Evidence::Decision::kForeign) {
    return "it belongs to a group that this cluster does not have";
  }
  if (evidence.catalog_shrunk) {
    return "a resource or an agent that may have committed a branch was removed from the catalog";
  }
  for (const KnownBranch& known : evidence.branches) {
    if (known.gid.bqual.mode == Mode::kParallel && ObstacleToCommit(evidence).empty()) {
      return "it is a parallel commit, which may have been acknowledged without a decision record";
    }
    if (known.replaced || known.Prepared() || known.RolledBack()) continue;
    return BranchName(known.gid) + " is no longer prepared, and nothing shows how it ended";
  }
  for (const auto& [agent, journal] : evidence.journals) {
    if (!journal.commits.Covers(evidence.gtrid) && !MutantOn(Mutant::kAdviceIgnoresJournalGap)) {
      return "the journal of agent " + agent +
             " may lack a commit (it is newer than the transaction, its host crashed, or an older "
             "version was running)";
    }
    if (!journal.app_finished.empty() && !MutantOn(Mutant::kAdviceIgnoresApplications)) {
      return "applications commit branches on resource " + journal.app_finished.front() +
             " themselves, which no journal records";
    }
  }
  return "";
}

// Branches are numbered from 0. A missing branch numbered above all known ones leaves no gap.
std::string GapWarning(const Evidence& evidence) {
  std::set<uint32_t> numbers;
  for (const KnownBranch& known : evidence.branches) numbers.insert(known.gid.bqual.branch);
  uint32_t gap = 0;
  while (numbers.contains(gap)) ++gap;
  if (gap == numbers.size()) return "";
  return "; it also had a branch number " + std::to_string(gap) + ", which is not prepared";
}

std::string MissingList(const std::vector<std::string>& missing) {
  constexpr size_t kNamedMax = 8;  // The text must fit into the status of a refused call.
  std::string text = "the evidence is incomplete: " + missing.front();
  for (size_t i = 1; i < std::min(missing.size(), kNamedMax); ++i) text += "; " + missing[i];
  if (missing.size() <= kNamedMax) return text;
  return text + "; and " + std::to_string(missing.size() - kNamedMax) + " more";
}

Advice CommitUnlessContradicted(const Evidence& evidence, const std::string& proof) {
  if (const std::string obstacle = ObstacleToCommit(evidence); !obstacle.empty()) {
    return {Advice::Kind::kUnprovable, "the evidence conflicts: " + proof + ", but " + obstacle};
  }
  Advice advice{Advice::Kind::kCommit, proof};
  for (const KnownBranch& known : evidence.branches) {
    if (known.replaced) {
      advice.replaced.push_back(known.gid);
    } else if (known.Prepared() && !known.attempts_gap.empty()) {
      advice.withheld.push_back(known.gid);
    }
  }
  return advice;
}

}  // namespace

// If the database does not know the outcome, the log or a journal may.
bool KnownBranch::Committed() const {
  if (found && *found != branch::Found::kUnknown) return *found == branch::Found::kCommitted;
  return end == BranchEnd::kCommitted || end == BranchEnd::kHeuristicCommit;
}

bool KnownBranch::RolledBack() const {
  if (found && *found != branch::Found::kUnknown) return *found == branch::Found::kRolledBack;
  return end == BranchEnd::kRolledBack || end == BranchEnd::kHeuristicRollback;
}

Advice Advise(const Evidence& evidence) {
  if (evidence.decision == Evidence::Decision::kKnown) return {};
  if (const std::string proof = ProofOfCommit(evidence); !proof.empty()) {
    return CommitUnlessContradicted(evidence, proof);
  }
  if (evidence.operator_rolled_back) {
    return {Advice::Kind::kRollBack, "an operator has ordered it rolled back"};
  }
  if (!evidence.missing.empty() && !MutantOn(Mutant::kAdviceIgnoresMissing)) {
    return {Advice::Kind::kIncomplete, MissingList(evidence.missing)};
  }
  // Agents keep their records only as long as some branch has not ended.
  if (std::ranges::none_of(evidence.branches, [](const KnownBranch& known) {
        return known.Prepared() || known.RolledBack();
      })) {
    return {Advice::Kind::kUnprovable,
            "no branch is prepared, and nothing shows how the transaction ended"};
  }
  if (const std::string blind_spot = BlindSpot(evidence); !blind_spot.empty()) {
    return {Advice::Kind::kUnprovable, blind_spot + GapWarning(evidence)};
  }
  if (VotersFavorCommit(evidence) || MutantOn(Mutant::kAdviceCommitsUnproven)) {
    return CommitUnlessContradicted(evidence,
                                    "every voter voted yes, and commit was accepted last");
  }
  return {
      Advice::Kind::kRollBack,
      "every database and agent has answered, and no branch was committed" + GapWarning(evidence)};
}

}  // namespace assent::coordinator
