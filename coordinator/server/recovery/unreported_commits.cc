#include "coordinator/server/recovery/unreported_commits.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

namespace assent::coordinator {

namespace {

// A busy client reports sooner, with its next call.
constexpr std::chrono::milliseconds kReportLate{15};
constexpr std::chrono::milliseconds kListingPauseMax{100};

}  // namespace

void UnreportedCommits::Check(const std::set<std::string>& resources) {
  if (asking_ || node_.now() < next_at_) return;
  std::vector<Gid> left;
  std::set<std::string> databases;
  Duration youngest = Duration::max();
  Duration oldest{};
  for (const auto& [gtrid, transaction] : finishing_.all()) {
    const PhaseTwo& core = transaction.core;
    if (!core.AwaitsApplication()) continue;
    std::vector<Gid> gids = core.Pending();
    std::erase_if(gids, [&](const Gid& gid) { return !core.IsLeftToApp(gid); });
    const auto awaited = [&](const Gid& gid) { return resources.contains(gid.bqual.resource); };
    if (!resources.empty() && std::ranges::none_of(gids, awaited)) continue;
    for (const Gid& gid : gids) databases.insert(gid.bqual.resource);
    left.insert(left.end(), gids.begin(), gids.end());
    youngest = std::min<Duration>(youngest, node_.now() - transaction.told_since);
    oldest = std::max<Duration>(oldest, node_.now() - transaction.told_since);
  }
  if (left.empty()) return;
  // Under a barrier no new ones appear, so one listing can cover all of them.
  if (youngest < kReportLate && oldest < kListingPauseMax) return PauseFor(kReportLate - youngest);
  asking_ = true;
  inspections_.AskListed(
      databases, [this, oldest, left = std::move(left)](const Inspections::Findings& findings) {
        asking_ = false;
        const bool settled = Take(left, findings);
        if (!settled) PauseFor(std::min<Duration>(oldest / 2, kListingPauseMax));
      });
}

bool UnreportedCommits::Take(const std::vector<Gid>& asked, const Inspections::Findings& findings) {
  std::map<Gtrid, bool> held;
  for (const Gid& gid : asked) {
    const auto [first, last] = findings.listed.equal_range(gid.gtrid);
    held[gid.gtrid] |=
        !findings.Answered(gid.bqual.resource) ||
        std::any_of(first, last, [&](const auto& one) { return one.second.gid == gid; });
  }
  for (const auto& [gtrid, still] : held) {
    if (!still) finishing_.EndGrace(gtrid);
  }
  return std::ranges::none_of(held, [](const auto& one) { return one.second; });
}

void UnreportedCommits::PauseFor(Duration pause) {
  next_at_ = node_.now() + pause;
  node_.timers().Add(next_at_, [] {});  // For the next Check.
}

}  // namespace assent::coordinator
