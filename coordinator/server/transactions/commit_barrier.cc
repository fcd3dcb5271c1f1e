#include "coordinator/server/transactions/commit_barrier.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/mutant.h"

namespace assent::coordinator {
namespace {

// Agents give up on a branch by their own clocks.
constexpr std::chrono::milliseconds kBeforeDeadline{100};

// A one-phase commit changes a single database, so it is never partly applied.
bool IsBeingDecided(const CommitProtocol& core) {
  return core.phase() != CommitProtocol::Phase::kActive && core.granted() == nullptr;
}

}  // namespace

void CommitBarrier::Begin(Work work) {
  if (!node_.Ready()) return work.over({.refusal = node_.NotLeading()});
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
    node_.Note({.kind = GroupNote::Kind::kHold, .hold = {node_.term(), moment_->number}});
  }
  // GoOn runs at the end of this batch.
}

bool CommitBarrier::Holds(CommitCall& call) {
  if (!moment_ || !live_.IsActive(call.gtrid) || MutantOn(Mutant::kBackupPointUnheld)) return false;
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
  if (!operator_commits_().empty()) return false;
  const auto& live = live_.all();
  const auto& finishing = finishing_.all();
  return std::all_of(live.begin(), live.end(),
                     [](const auto& one) { return !IsBeingDecided(*one.second.core); }) &&
         std::all_of(finishing.begin(), finishing.end(),
                     [](const auto& one) { return one.second.core.Pending().empty(); });
}

std::string CommitBarrier::FindUnreachable() const {
  for (const auto& [gtrid, finishing] : finishing_.all()) {
    for (const Gid& gid : finishing.core.Pending()) {
      const std::string& resource = gid.bqual.resource;
      if (!finishing.core.IsLeftToApp(gid) && node_.agents().AgentsOf(resource) == 0)
        return resource;
    }
  }
  for (const auto& [gid, agent] : operator_commits_()) {
    if (node_.agents().AgentsOf(gid.bqual.resource) == 0) return gid.bqual.resource;
  }
  return "";
}

std::string CommitBarrier::FindStuck() const {
  for (const auto& [gtrid, finishing] : finishing_.all()) {
    if (finishing.told_since + kHeldMax > moment_->since) continue;
    for (const Gid& gid : finishing.core.Pending()) {
      if (!finishing.core.IsLeftToApp(gid)) return gid.bqual.resource;
    }
  }
  return "";
}

std::string CommitBarrier::UnderWay() const {
  const auto voting = std::count_if(live_.all().begin(), live_.all().end(), [](const auto& one) {
    return IsBeingDecided(*one.second.core);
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
  if (!moment_) return;
  if (!node_.Ready() || node_.term() != moment_->term) return End(node_.NotLeading());
  if (moment_->step != Step::kDraining) return;
  const bool all_hold = moment_->holding.size() + 1 == moment_->groups;
  if ((all_hold || MutantOn(Mutant::kGroupNotAwaited)) && IsQuiet()) return Ask();
  if (const std::string away = FindUnreachable(); !away.empty()) {
    return End(Refusal{FailedPrecondition("resource " + away +
                                          " has branches to commit, and none of its agents is "
                                          "connected: start its agent, then retry")});
  }
  if (const std::string stuck = FindStuck(); !stuck.empty()) {
    // The barrier cannot succeed, so do not delay any Commit for it.
    return End(Refusal{FailedPrecondition(
        "resource " + stuck +
        " has had branches to commit for some time: see assentctl in-doubt list, then retry")});
  }
}

void CommitBarrier::Ask() {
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
  if (note.kind == GroupNote::Kind::kHold) return Hold(note.hold);
  if (note.kind == GroupNote::Kind::kRelease) return Release(note.hold);
  if (!moment_ || note.hold != HoldId{moment_->term, moment_->number}) return;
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

void CommitBarrier::Hold(const HoldId& hold) {
  if (hold <= newest_hold_) return;
  newest_hold_ = hold;
  if (moment_) End(std::nullopt);  // Group 0 has abandoned the previous barrier.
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
             }});
}

void CommitBarrier::Release(const HoldId& hold) {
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
}

void CommitBarrier::End(std::optional<Refusal> refusal) {
  Moment over = *std::move(moment_);
  moment_.reset();
  node_.timers().Cancel(over.timer);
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
