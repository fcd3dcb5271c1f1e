#include "coordinator/core/resource_history.h"

#include <algorithm>

#include "base/mutant.h"

namespace assent::coordinator {
namespace {

// Bounds the size of a check. Evidence only makes its result more precise.
constexpr size_t kKeptEvidenceBytesMax = 160;

void StartGeneration(const HistoryChange& change, ResourceHistory& history) {
  const uint64_t first_mark = (change.generation.number << kMarkGenerationShift) + 1;
  const bool first = history.generation.number == 0;
  if (first) {
    history.branches = change.checked;
  } else if (change.generation.server != history.generation.server ||
             change.mark.row.number < history.stored) {
    history.fence = first_mark;
    history.rival = history.generation.server;
  }
  history.unlisted = first ? first_mark : std::min(history.unlisted, change.mark.row.number);
  history.generation = change.generation;
  history.previous = history.mark = change.mark;
  history.stored = change.mark.stored ? change.mark.row.number : 0;
  history.checked = change.checked;
  history.FindLastLate();
}

void AddMark(const HistoryChange& change, ResourceHistory& history) {
  history.previous = std::exchange(history.mark, change.mark);
  if (change.mark.stored) history.stored = change.mark.row.number;
  if (change.covers_unlisted) history.unlisted = change.mark.row.number;
  history.checked = change.checked;
  history.FindLastLate();
  while (history.recent.size() > ResourceHistory::kRecentMin &&
         history.FirstRecent() <= history.previous.row.branches) {
    history.recent.pop_front();
  }
}

}  // namespace

bool ResourceHistory::IsLate(uint64_t number) const {
  if (number <= checked || MutantOn(Mutant::kHistoryIgnoresLate)) return false;
  const RecentBranch& branch = Branch(number);
  return branch.stamp.run.empty() ? PositionOf(branch.gid.gtrid) < generation.since
                                  : branch.stamp.run != generation.run;
}

void ResourceHistory::FindLastLate() {
  last_late = 0;
  for (uint64_t number = FirstRecent(); number <= branches; ++number) {
    if (IsLate(number)) last_late = number;
  }
}

void Loss::Add(const Gtrid& gtrid, Torn kind) {
  if (suspects.size() < kSuspectsMax || suspects.contains(gtrid)) {
    Torn& known = suspects.try_emplace(gtrid, kind).first->second;
    known = std::max(known, kind);
    return;
  }
  GtridRange range{gtrid, gtrid};
  ++range.end.seq;
  Add(range);
}

void Loss::Add(const GtridRange& range) {
  for (GtridRange& known : ranges) {
    if (known.first.incarnation != range.first.incarnation) continue;
    known = {std::min(known.first, range.first), std::max(known.end, range.end)};
    return;
  }
  ranges.push_back(range);
}

void Loss::Merge(const Loss& later) {
  if (later.proven || !proven) cause = later.cause;
  proven = proven || later.proven;
  for (const auto& [gtrid, kind] : later.suspects) Add(gtrid, kind);
  for (const GtridRange& range : later.ranges) Add(range);
  ++version;
}

const ResourceHistory* Histories::Find(const std::string& resource) const {
  const auto found = of.find(resource);
  return found == of.end() ? nullptr : &found->second;
}

const Loss* Histories::FindLoss(const std::string& resource) const {
  const auto found = losses.find(resource);
  return found == losses.end() ? nullptr : &found->second;
}

void Histories::Add(const Decision& decision) {
  for (const DecidedBranch& branch : decision.branches) {
    const auto found = of.find(branch.bqual.resource);
    if (found == of.end()) continue;
    ResourceHistory& history = found->second;
    if (history.recent.size() == ResourceHistory::kRecentMax) {
      if (history.IsLate(history.FirstRecent())) {
        losses[found->first].Merge(
            {.cause = "a branch of an earlier server could not be checked",
             .suspects = {{history.recent.front().gid.gtrid, Torn::kUnproven}}});
      }
      if (history.last_late == history.FirstRecent()) history.last_late = 0;
      history.recent.pop_front();
    }
    ++history.branches;
    history.recent.push_back(
        {{decision.gtrid, branch.bqual},
         branch.evidence.size() <= kKeptEvidenceBytesMax ? branch.evidence : "",
         branch.stamp,
         history.previous.row.number});
    if (history.IsLate(history.branches)) history.last_late = history.branches;
  }
}

void Histories::NoteHeuristic(const Gid& gid) {
  const auto found = of.find(gid.bqual.resource);
  if (found == of.end()) return;
  std::deque<RecentBranch>& recent = found->second.recent;
  const auto branch = std::ranges::find(recent, gid, &RecentBranch::gid);
  if (branch != recent.end()) branch->evidence.clear();
}

bool Histories::Apply(const HistoryChange& change) {
  const ResourceHistory* known = Find(change.resource);
  const bool current = known != nullptr && known->generation.number == change.generation.number;
  switch (change.kind) {
    case HistoryChange::Kind::kGeneration:
      if (known != nullptr && change.generation.number <= known->generation.number) return false;
      StartGeneration(change, of[change.resource]);
      break;
    case HistoryChange::Kind::kMark:
      if (!current || change.mark.row.number <= known->mark.row.number) return false;
      AddMark(change, of[change.resource]);
      break;
    case HistoryChange::Kind::kFence:
      if (!current) return false;
      of[change.resource].fence = std::max(known->fence, change.mark.row.number);
      of[change.resource].rival = change.rival;
      break;
    case HistoryChange::Kind::kClear: {
      const Loss* loss = FindLoss(change.resource);
      if (loss == nullptr || loss->version != change.loss.version) return false;
      losses.erase(change.resource);
      return true;
    }
  }
  if (!change.loss.empty()) losses[change.resource].Merge(change.loss);
  return true;
}

void Histories::Remove(const std::string& resource) {
  of.erase(resource);
  losses.erase(resource);
}

}  // namespace assent::coordinator
