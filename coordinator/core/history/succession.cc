#include "coordinator/core/history/succession.h"

#include <algorithm>

#include "base/mutant.h"
#include "coordinator/core/history/torn_list.h"

namespace assent::coordinator {
namespace {

using history::Presence;

void ProbeBranch(const ResourceHistory& history, uint64_t number, ServerCheck* check) {
  const RecentBranch& branch = history.Branch(number);
  check->probed.push_back(number);
  const std::string& position = branch.stamp.position;
  check->query.probes.push_back(
      {ToString(branch.gid), branch.evidence,
       position.substr(position.starts_with(kUnwatched) ? kUnwatched.size() : 0)});
}

Presence PresenceAt(const history::Report& report, size_t index) {
  return index < report.presence.size() ? report.presence[index] : Presence::kUnknown;
}

bool IsLost(Presence presence) {
  return presence == Presence::kMissing || presence == Presence::kRolledBack;
}

LoggedMark RowOf(const history::Report& report) {
  return report.row ? LoggedMark{*report.row, report.row->number != 0} : LoggedMark{};
}

// Whether a server that has only restarted is presumed to have the branch.
bool SurvivesRestart(const ResourceHistory& history, uint64_t number) {
  const RecentBranch& branch = history.Branch(number);
  if (branch.stamp.position.starts_with(kUnwatched)) return false;
  return !history.IsLate(number) || PositionOf(branch.gid.gtrid) >= history.generation.unbroken;
}

Generation GenerationOf(const history::Report& report, uint64_t after) {
  return {.number = std::max(after, RowOf(report).row.number >> kMarkGenerationShift) + 1,
          .identity = report.identity,
          .server = report.server,
          .run = report.now.run};
}

}  // namespace

void ProbeEverything(const DecisionTable& table, const ResourceHistory& history,
                     ServerCheck* check) {
  check->complete = true;
  for (uint64_t number = history.FirstRecent(); number <= history.branches; ++number) {
    ProbeBranch(history, number, check);
    check->ended.push_back(table.LoggedStateOf(history.Branch(number).gid.gtrid) ==
                           DecisionTable::LoggedState::kEnded);
  }
  check->query.probes.push_back({.position = history.previous.position});
  check->query.probes.push_back({.position = history.mark.position});
}

void ProbeLateBranches(const ResourceHistory& history, ServerCheck* check) {
  for (uint64_t number = std::max(history.FirstRecent(), history.checked + 1);
       number <= history.branches; ++number) {
    if (history.IsLate(number)) ProbeBranch(history, number, check);
  }
}

bool Continues(const ResourceHistory& history, const ServerCheck& check,
               const history::Report& report) {
  const bool replaced = report.row && report.row->number < check.query.stored;
  return report.now.run == history.generation.run &&
         report.identity == history.generation.identity &&
         (!replaced || MutantOn(Mutant::kHistoryIgnoresRow));
}

// A mark row may remain from before `resource remove`. The numbering then continues from it.
HistoryChange FirstGeneration(const history::Report& report) {
  return {.kind = HistoryChange::Kind::kGeneration,
          .resource = report.resource,
          .generation = GenerationOf(report, 0),
          .mark = RowOf(report),
          .checked = RowOf(report).row.branches};
}

HistoryChange MarkWritten(const ResourceHistory& history, const ServerCheck& check,
                          const history::Report& report) {
  HistoryChange change{
      .resource = report.resource,
      .generation = {.number = check.generation},
      .mark = {*check.query.write, report.row == check.query.write, report.now.position},
      .checked = check.branches};
  for (size_t i = 0; i < check.probed.size(); ++i) {
    const uint64_t number = check.probed[i];
    if (number < history.FirstRecent()) continue;  // Histories::Add has reported it.
    const Gtrid& gtrid = history.Branch(number).gid.gtrid;
    const Presence presence = PresenceAt(report, i);
    if (presence == Presence::kPrepared || presence == Presence::kCommitted) continue;
    if (presence == Presence::kReceived && history.generation.positions_count) continue;
    if (IsLost(presence)) {
      change.loss.Add(gtrid, Torn::kLost);
      change.loss.proven = true;
    } else if (!SurvivesRestart(history, number)) {
      change.loss.Add(gtrid, Torn::kUnproven);
    }
  }
  if (!change.loss.empty())
    change.loss.cause = "the server changed between a vote and its decision";
  return change;
}

Successor::Successor(const ResourceHistory& history, const ServerCheck& check,
                     const history::Report& report)
    : history_(history), check_(check), report_(report), held_(RowOf(report)) {
  // The row was edited, or belongs to a history that `resource remove` has discarded.
  if (held_.row.branches > history.branches ||
      held_.row.number >> kMarkGenerationShift > history.generation.number) {
    held_ = {};
  }
  size_t index = check.probed.size();
  for (const LoggedMark* mark : {&history.previous, &history.mark}) {
    const bool received = PresenceAt(report, index++) == Presence::kReceived;
    // The log of a restored server can advance past a mark's position without containing the mark.
    // The position therefore counts only if the mark was not stored, or the server reports no row.
    const bool by_position =
        !mark->stored || !report.row || MutantOn(Mutant::kHistoryTrustsPosition);
    if (received && by_position && mark->row.number > held_.row.number) {
      held_ = {.row = mark->row, .position = mark->position};
    }
  }
}

bool Successor::IsSameServer() const {
  return report_.identity == history_.generation.identity &&
         report_.server == history_.generation.server;
}

bool Successor::IsRestart() const {
  if (MutantOn(Mutant::kHistoryTrustsRestart)) return IsSameServer();
  return IsSameServer() && held_.stored && held_.row.number >= history_.mark.row.number;
}

// Either of the last two marks suffices. Commits do not wait for marks, so a successor that lost no
// commit may still lack the last one.
bool Successor::HasRecentMark() const { return held_.row.number >= history_.previous.row.number; }

bool Successor::IsFenced() const {
  if (MutantOn(Mutant::kHistoryUnfenced)) return false;
  if (report_.row && held_.row.number < std::min(history_.fence, history_.stored)) return true;
  return held_.row.number < history_.fence && report_.server == history_.rival && !IsSameServer();
}

// A restored server assigns positions again, and its standby then receives those. Such a standby
// lacks the marks that preceded the positions. A server that lags may also have been recovered to a
// point in time, and only PostgreSQL shows that a branch was rolled back there.
bool Successor::PositionCounts(const RecentBranch& branch) const {
  if (IsSameServer()) return false;
  if (HasRecentMark() || MutantOn(Mutant::kPositionIgnoresMarks)) return true;
  const bool diverged = PresenceAt(report_, check_.probed.size()) == Presence::kReceived;
  return report_.proof == history::Proof::kPosition && !diverged && branch.mark != 0 &&
         held_.row.number >= branch.mark;
}

// A mark proves only that the branch was prepared, so it may still have been rolled back.
std::optional<Torn> Successor::JudgeCovered(const RecentBranch& branch, Presence presence) const {
  // If it voted in an earlier run, that loss may already have been reported.
  if (presence == Presence::kRolledBack && branch.stamp.run == history_.generation.run) {
    return Torn::kLost;
  }
  if (MutantOn(Mutant::kCoveredIsCommitted)) return std::nullopt;
  const bool had_ended = PositionOf(branch.gid.gtrid) < Position{held_.row.epoch, held_.row.seq};
  const bool set_back = held_.row.number < history_.stored && (IsSameServer() || !HasRecentMark());
  const bool no_row = presence == Presence::kNoRow ||
                      (presence == Presence::kReceived && report_.proof == history::Proof::kRow);
  return no_row && set_back && !had_ended ? std::optional(Torn::kUnproven) : std::nullopt;
}

std::optional<Torn> Successor::Judge(size_t probe) const {
  const uint64_t number = check_.probed[probe];
  const Presence presence = PresenceAt(report_, probe);
  if (presence == Presence::kPrepared) {
    return check_.ended[probe] && !IsRestart() ? std::optional(Torn::kRecommitted) : std::nullopt;
  }
  if (presence == Presence::kCommitted) return std::nullopt;
  const RecentBranch& branch = history_.Branch(number);
  if (number <= held_.row.branches && !history_.IsLate(number)) {
    return JudgeCovered(branch, presence);
  }
  if (IsLost(presence)) return Torn::kLost;
  if (presence == Presence::kReceived && PositionCounts(branch)) return std::nullopt;
  if (IsRestart() && SurvivesRestart(history_, number)) return std::nullopt;
  return Torn::kUnproven;
}

Loss Successor::FindLoss(const DecisionTable& table, const Gtrid& next) const {
  Loss loss;
  const bool overflow = held_.row.branches + 1 < history_.FirstRecent();
  if ((overflow || held_.row.number < history_.unlisted) && !MutantOn(Mutant::kHistoryForgetsOld)) {
    GtridRange range{next, next};
    range.first.epoch = held_.row.epoch;
    range.first.seq = held_.row.seq;
    loss.Add(range);
    const TornPage page = ListTorn(table, loss, std::nullopt, 1);
    if (page.transactions.empty() && !page.expired) loss.ranges.clear();
  }
  for (size_t i = 0; i < check_.probed.size(); ++i) {
    const uint64_t number = check_.probed[i];
    if (number < history_.FirstRecent()) continue;
    if (const auto torn = Judge(i)) {
      loss.Add(history_.Branch(number).gid.gtrid, *torn);
      loss.proven = loss.proven || *torn != Torn::kUnproven;
    }
  }
  if (loss.empty()) return loss;
  const bool lacks_mark = report_.row && report_.row->number < history_.stored;
  loss.proven = loss.proven || (lacks_mark && (IsSameServer() || !HasRecentMark()));
  loss.cause = Cause();
  return loss;
}

std::string Successor::Cause() const {
  const Generation& old = history_.generation;
  const bool has_table = history_.stored != 0 && report_.row;
  const std::string note = has_table ? "" : ", and the agent can't use a history table";
  if (!report_.same_database) return "database " + report_.identity + " replaced " + old.identity;
  if (!IsSameServer()) return "server " + report_.server + " took over from " + old.server + note;
  if (has_table && report_.row->number < history_.stored) return "its data was set back";
  return "its server was restarted or restored" + note;
}

HistoryChange Successor::NextGeneration(const DecisionTable& table, const Gtrid& next) const {
  Generation generation = GenerationOf(report_, history_.generation.number);
  generation.positions_count = HasRecentMark() && !IsSameServer();
  generation.since = PositionOf(next);
  generation.unbroken = IsRestart() ? history_.generation.unbroken : generation.since;
  return {.kind = HistoryChange::Kind::kGeneration,
          .resource = report_.resource,
          .generation = std::move(generation),
          .mark = held_,
          .checked = check_.branches,
          .loss = FindLoss(table, next)};
}

}  // namespace assent::coordinator
