#include "coordinator/server/transactions/commit_barrier.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <sstream>
#include <utility>

#include "base/mutant.h"

namespace assent::coordinator {
namespace {

// Agents give up on a branch by their own clocks.
constexpr std::chrono::milliseconds kBeforeDeadline{100};

// A longer list is not sent to the other groups, which then delay all commits.
constexpr size_t kNotedResourcesMax = 64;

bool IsAmong(const CommitBarrier::Resources& resources, const Gid& gid) {
  return resources.empty() || resources.contains(gid.bqual.resource);
}

bool MayWriteTo(const CommitBarrier::Resources& resources, const LiveTransaction& live) {
  if (live.isolation == GlobalIsolation::kSnapshot) return false;
  return resources.empty() || std::ranges::any_of(live.core->branches(), [&](const auto& branch) {
           return IsAmong(resources, branch.gid);
         });
}

// A one-phase commit changes a single database, so it is never partly applied.
bool IsBeingDecided(const CommitBarrier::Resources& resources, const LiveTransaction& live) {
  return live.core->phase() != CommitProtocol::Phase::kActive && live.core->granted() == nullptr &&
         MayWriteTo(resources, live);
}

constexpr char kSnapshotMark[] = "!";

// The message of a HOLD note, which older versions ignore.
std::string NoteOf(const CommitBarrier::Work& work) {
  std::string words = work.snapshot ? kSnapshotMark : "";
  if (work.resources.size() > kNotedResourcesMax) return words;
  for (const std::string& name : work.resources) words += " " + name;
  return words;
}

// `torn` starts with the heuristic outcomes that are not in the table yet.
std::optional<Refusal> WhyTorn(const DecisionTable::State& state, std::set<Gid> torn,
                               const CommitBarrier::Resources& resources) {
  const auto add = [&](const std::vector<Heuristic>& heuristics) {
    for (const Heuristic& one : heuristics) torn.insert(one.gid);
  };
  for (const auto& [gtrid, strays] : state.strays) add(strays);
  for (const auto& [gtrid, entry] : state.unfinished) add(entry.heuristics);
  const auto found =
      std::ranges::find_if(torn, [&](const Gid& gid) { return IsAmong(resources, gid); });
  if (found == torn.end()) return std::nullopt;
  return Refusal{FailedPrecondition(
      "branch " + ToString(*found) +
      " has a heuristic or unknown outcome, so a snapshot "
      "could be inconsistent: see assentctl in-doubt list, then resolve and forget it")};
}

std::string Unserved(const Gid& gid) {
  return "resource " + gid.bqual.resource +
         " has branches to commit, and none of its agents is connected (" + ToString(gid) +
         "): start its agent, then retry";
}

std::string Overdue(const Gid& gid) {
  return "resource " + gid.bqual.resource + " has had branches to commit for some time (" +
         ToString(gid) + "): see assentctl in-doubt list, then retry";
}

}  // namespace

void CommitBarrier::Begin(Work work) {
  if (!node_.Ready()) return work.over({.refusal = node_.NotLeading()});
  if (moment_ && !moment_->work.resources.empty() && !next_) {
    next_ = std::move(work);
    return;
  }
  if (moment_) {
    return work.over({.refusal = Refusal{FailedPrecondition(
                          "a backup point or a consistent query is already in progress: retry")}});
  }
  moment_.emplace(
      Moment{.number = ++moments_,
             .work = std::move(work),
             .term = node_.term(),
             .since = node_.now(),
             .timer = node_.timers().Add(node_.now() + kHeldMax, [this] { TimeIsUp(); }),
             .groups = node_.table().groups()});
  if (moment_->groups > 1) {
    node_.Note({.kind = GroupNote::Kind::kHold,
                .hold = {node_.term(), moment_->number},
                .message = NoteOf(moment_->work)});
  }
  // GoOn runs at the end of this batch.
}

bool CommitBarrier::Holds(CommitCall& call) {
  if (!moment_ || !live_.IsActive(call.gtrid) || MutantOn(Mutant::kBackupPointUnheld)) return false;
  if (!MayWriteTo(moment_->work.resources, live_.all().at(call.gtrid))) return false;
  EndBefore(live_.all().at(call.gtrid).deadline);
  moment_->held.push_back(std::move(call));
  return true;
}

bool CommitBarrier::Holds(std::function<void()> commit) {
  if (moment_) moment_->held_acts.push_back(std::move(commit));
  return moment_.has_value();
}

void CommitBarrier::EndBefore(MonotonicTime deadline) {
  const MonotonicTime until = deadline - kBeforeDeadline;
  if (moment_->timer.first <= until) return;
  node_.timers().Cancel(moment_->timer);
  moment_->timer = node_.timers().Add(until, [this] { TimeIsUp(); });
}

bool CommitBarrier::IsQuiet() const {
  if (MutantOn(Mutant::kBarrierSkipsDrain)) return true;
  const Resources& resources = moment_->work.resources;
  const auto among = [&](const Gid& gid) { return IsAmong(resources, gid); };
  return std::ranges::none_of(operator_commits_(),
                              [&](const auto& one) { return among(one.first); }) &&
         std::ranges::none_of(
             live_.all(), [&](const auto& one) { return IsBeingDecided(resources, one.second); }) &&
         std::ranges::none_of(finishing_.all(), [&](const auto& one) {
           return std::ranges::any_of(one.second.core.Pending(), among);
         });
}

std::string CommitBarrier::FindObstacle(const Resources& resources, MonotonicTime since) const {
  if (MutantOn(Mutant::kBarrierSkipsDrain)) return "";
  const auto unserved = [&](const Gid& gid) {
    return node_.agents().AgentsOf(gid.bqual.resource) == 0;
  };
  for (const auto& [gtrid, finishing] : finishing_.all()) {
    for (const Gid& gid : finishing.core.Pending()) {
      if (!IsAmong(resources, gid)) continue;
      if (!finishing.core.IsLeftToApp(gid) && unserved(gid)) return Unserved(gid);
      if (finishing.told_since <= since) return Overdue(gid);
    }
  }
  for (const auto& [gid, agent] : operator_commits_()) {
    if (IsAmong(resources, gid) && unserved(gid)) return Unserved(gid);
  }
  for (const auto& [gtrid, live] : live_.all()) {
    if (!IsBeingDecided(resources, live) ||
        std::max(live.times.commit_asked, node_.ready_at()) > since)
      continue;
    const std::vector<Gid> awaited = live.core->Awaited();
    return Overdue(awaited.empty() ? live.core->branches().front().gid : awaited.front());
  }
  return "";
}

std::string CommitBarrier::UnderWay() const {
  const auto voting = std::ranges::count_if(live_.all(), [&](const auto& one) {
    return IsBeingDecided(moment_->work.resources, one.second);
  });
  std::map<std::string, size_t> pending;
  for (const auto& [gtrid, finishing] : finishing_.all()) {
    for (const Gid& gid : finishing.core.Pending()) ++pending[gid.bqual.resource];
  }
  for (const auto& [gid, agent] : operator_commits_()) ++pending[gid.bqual.resource];
  std::string text;
  if (voting > 0) text = std::to_string(voting) + " transactions are being decided";
  for (const auto& [resource, branches] : pending) {
    text += (text.empty() ? "" : ", ") + resource + " has " + std::to_string(branches) +
            " branches to commit";
  }
  for (uint32_t group = 1; group < moment_->groups; ++group) {
    if (moment_->holding.contains(group)) continue;
    text += (text.empty() ? "group " : ", group ") + std::to_string(group) + " has not answered";
  }
  return text;
}

void CommitBarrier::GoOn() {
  if (!moment_ && next_) Begin(*std::exchange(next_, std::nullopt));
  if (!moment_) return;
  if (!node_.Ready() || node_.term() != moment_->term) return End(node_.NotLeading());
  if (moment_->step != Step::kDraining) return;
  const bool all_hold = moment_->holding.size() + 1 == moment_->groups;
  if ((all_hold || MutantOn(Mutant::kGroupNotAwaited)) && IsQuiet()) return Ask();
  CheckUnreported(moment_->work.resources);
  // If the barrier cannot succeed, do not delay any Commit for it.
  const std::string obstacle = FindObstacle(moment_->work.resources, moment_->since - kHeldMax);
  if (!obstacle.empty()) End(Refusal{FailedPrecondition(obstacle)});
}

void CommitBarrier::Ask() {
  if (moment_->work.snapshot) {
    if (auto torn = WhyTorn(node_.table().state(), finishing_.unapplied_heuristics(),
                            moment_->work.resources))
      return End(std::move(torn));
  }
  moment_->step = Step::kAsking;
  moment_->work.at_rest([this, number = moment_->number] {
    if (moment_ && moment_->number == number && moment_->step == Step::kAsking) Confirm();
  });
}

void CommitBarrier::Confirm() {
  if (moment_->groups == 1) return Prove();
  moment_->step = Step::kConfirming;
  node_.Note({.kind = GroupNote::Kind::kRelease, .hold = {moment_->term, moment_->number}});
  if (MutantOn(Mutant::kHoldUnconfirmed)) Prove();
}

void CommitBarrier::Hear(const NoteHeard& heard) {
  const GroupNote& note = heard.note;
  if (note.kind == GroupNote::Kind::kHold) return Hold(note);
  if (note.kind == GroupNote::Kind::kRelease) return Release(note.hold);
  if (!moment_ || note.hold != BarrierId{moment_->term, moment_->number}) return;
  if (heard.group >= moment_->groups) return;  // Proved notices it.
  const auto fail = [&](const std::string& why) {
    End(Refusal{FailedPrecondition("group " + std::to_string(heard.group) + ": " + why)});
  };
  if (note.kind == GroupNote::Kind::kNotHeld) return fail(note.message);
  if (moment_->holding.try_emplace(heard.group, heard.term).first->second != heard.term) {
    return fail("its leader has changed: retry");
  }
  if (note.kind != GroupNote::Kind::kWasHeld || moment_->step != Step::kConfirming) return;
  moment_->confirmed.insert(heard.group);
  if (moment_->confirmed.size() + 1 == moment_->groups) Prove();
}

void CommitBarrier::Hold(const GroupNote& note) {
  const BarrierId hold = note.hold;
  if (hold <= newest_hold_) return;
  newest_hold_ = hold;
  if (moment_) End(std::nullopt);  // Group 0 has abandoned the previous barrier.
  std::istringstream names(note.message);
  Resources resources(std::istream_iterator<std::string>{names},
                      std::istream_iterator<std::string>{});
  const bool snapshot = resources.erase(kSnapshotMark) > 0;
  Begin({.at_rest =
             [this, hold](const std::function<void()>&) {
               node_.Note({.kind = GroupNote::Kind::kHeld, .hold = hold});
             },
         .over =
             [this, hold](const Over& over) {
               if (!over.refusal || !node_.Ready()) return;
               node_.Note({.kind = GroupNote::Kind::kNotHeld,
                           .hold = hold,
                           .message = over.refusal->status.message()});
             },
         .resources = std::move(resources),
         .snapshot = snapshot});
}

void CommitBarrier::Release(const BarrierId& hold) {
  if (!moment_ || hold != newest_hold_) return;
  if (moment_->step == Step::kAsking && moment_->term == node_.term()) {
    node_.Note({.kind = GroupNote::Kind::kWasHeld, .hold = hold});
  }
  End(std::nullopt);
}

void CommitBarrier::Prove() {
  moment_->step = Step::kProving;
  node_.log().ReadBarrier([this, number = moment_->number](Status status) {
    node_.PostAndWake([this, number, status] { Proved(number, status); });
  });
}

void CommitBarrier::Proved(uint64_t number, const Status& status) {
  if (!moment_ || moment_->number != number) return;  // It timed out.
  if (!status.ok()) return End(node_.NotLeader(status));
  if (!node_.Ready() || node_.term() != moment_->term) return End(node_.NotLeading());
  if (node_.table().groups() != moment_->groups) {
    return End(Refusal{FailedPrecondition("groups of coordinators were added meanwhile: retry")});
  }
  End(std::nullopt);
}

void CommitBarrier::TimeIsUp() {
  if (!moment_) return;
  const std::string why =
      moment_->step == Step::kDraining
          ? "timed out waiting for decided transactions to finish: " + UnderWay() +
                ". See assentctl in-doubt list, then retry"
      : moment_->step == Step::kAsking ? "timed out waiting for the databases: retry"
      : moment_->step == Step::kConfirming
          ? "timed out waiting for every group to confirm the commit barrier: retry"
          : "timed out waiting for a quorum to confirm leadership: retry";
  End(Refusal{FailedPrecondition(why)});
}

void CommitBarrier::Stop(const Refusal& why) {
  if (moment_) End(why);
  if (auto next = std::exchange(next_, std::nullopt)) next->over({.refusal = why});
}

void CommitBarrier::End(std::optional<Refusal> refusal) {
  Moment over = *std::move(moment_);
  moment_.reset();
  node_.timers().Cancel(over.timer);
  node_.metrics().barrier_seconds.Observe(node_.now() - over.since);
  if (next_) node_.timers().Add(node_.now(), [] {});  // For GoOn.
  if (over.groups > 1 && over.step < Step::kConfirming && node_.Ready()) {
    node_.Note({.kind = GroupNote::Kind::kRelease, .hold = {over.term, over.number}});
  }
  over.work.over({.refusal = std::move(refusal),
                  .held = node_.now() - over.since,
                  .commits = over.held.size() + over.held_acts.size()});
  for (CommitCall& call : over.held) commit_(call);
  for (const auto& commit : over.held_acts) commit();
}

}  // namespace assent::coordinator
