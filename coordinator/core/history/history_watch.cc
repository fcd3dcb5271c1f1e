#include "coordinator/core/history/history_watch.h"

#include <algorithm>

#include "base/mutant.h"

namespace assent::coordinator {
namespace {

using Observer = HistoryWatch::Observer;

constexpr std::chrono::milliseconds kRecheckInterval{250};
constexpr std::chrono::seconds kLostCheckTimeout{60};
constexpr std::chrono::seconds kWriteRetry{30};

void SetStanding(Observer& observer, Standing standing, std::string why) {
  observer.standing = standing;
  observer.why = std::move(why);
  if (standing != Standing::kUnchecked && standing != Standing::kRefused) {
    observer.candidate_since = 0;
  }
}

uint64_t NextMarkNumber(const ResourceHistory& history, const Observer& observer) {
  return std::max({history.generation.number << kMarkGenerationShift, history.mark.row.number,
                   observer.report.row.value_or(history::Mark{}).number}) +
         1;
}

bool StoresMarks(const Observer& observer) {
  return observer.report.table_problem.empty() && !observer.write_failed;
}

// Whether a branch may have ended that was still prepared at the last mark. Without a further mark,
// a backup from that time would pass for the server itself.
bool HasEndedSince(const HistoryWatch::Context& context, const ResourceHistory& history) {
  const Position horizon{history.mark.row.epoch, history.mark.row.seq};
  return !history.recent.empty() && PositionOf(history.recent.back().gid.gtrid) >= horizon &&
         context.oldest() > horizon;
}

}  // namespace

void HistoryWatch::Recheck(uint64_t link) {
  const auto found = observers_.find(link);
  if (found == observers_.end()) return;
  Observer& observer = found->second;
  observer.due = {};
  if (observer.standing == Standing::kUnavailable || observer.standing == Standing::kStandby) {
    observer.standing = Standing::kUnchecked;
  }
}

void HistoryWatch::Take(uint64_t link, history::Report report) {
  const auto found = observers_.find(link);
  if (found == observers_.end()) return;
  Observer& observer = found->second;
  if (!observer.waiting || report.request != observer.check.query.request) return;
  if (report.now.run != observer.report.now.run) {
    observer.candidate_since = 0;
    observer.fenced = false;
    observer.write_failed.reset();
  }
  // A read-only check reports the table problem too, so later checks will show when it is fixed.
  if (!observer.check.query.write && !report.table_problem.empty()) observer.write_failed.reset();
  observer.report = std::move(report);
  observer.waiting = false;
  observer.unread = true;
}

void HistoryWatch::Accept(std::optional<history::Report> server) {
  accepted_ = std::move(server);
  for (auto& [link, observer] : observers_) observer.due = {};
}

void HistoryWatch::Refused(MonotonicTime retry_at) {
  proposes_at_ = retry_at;
  for (auto& [link, observer] : observers_) observer.fenced = false;
}

void HistoryWatch::LeadershipChanged() {
  proposes_at_ = {};
  written_.reset();
  accepted_.reset();
  for (auto& [link, observer] : observers_) {
    observer = {.standing = observer.standing == Standing::kRefused ? Standing::kUnchecked
                                                                    : observer.standing,
                .why = observer.why,
                .report = observer.report};
  }
}

const Observer* HistoryWatch::Serving() const {
  for (const auto& [link, observer] : observers_) {
    if (observer.standing == Standing::kServing) return &observer;
  }
  return nullptr;
}

void HistoryWatch::NoteGeneration(const ResourceHistory* history) {
  const uint64_t number = history == nullptr ? 0 : history->generation.number;
  if (std::exchange(generation_, number) == number) return;
  written_.reset();
  marks_at_ = {};
  for (auto& [link, observer] : observers_) {
    observer.due = {};
    observer.candidate_since = 0;
    if (observer.standing == Standing::kUnavailable || observer.standing == Standing::kStandby)
      continue;
    const bool chosen = history != nullptr && Continues(*history, {}, observer.report);
    SetStanding(observer, chosen ? Standing::kServing : Standing::kUnchecked, "");
  }
}

void HistoryWatch::Classify(const Context& context, const ResourceHistory* history,
                            Observer& observer) {
  if (observer.waiting && context.now >= observer.asked_at + kAnswerTimeout &&
      observer.standing != Standing::kRefused) {
    SetStanding(observer, Standing::kUnavailable, "the database has not answered a check in time");
  }
  if (observer.write_failed < context.now - kWriteRetry) observer.write_failed.reset();
  if (!std::exchange(observer.unread, false)) return;
  const history::Report& report = observer.report;
  const ServerCheck& check = observer.check;
  if (!report.problem.empty()) {
    if (!report.standby) observer.due = std::min(observer.due, context.now + kRecheckInterval);
    return SetStanding(observer, report.standby ? Standing::kStandby : Standing::kUnavailable,
                       report.problem);
  }
  if (check.generation != generation_) return;  // NoteGeneration has made another check due.
  if (history == nullptr ? !context.leads : Continues(*history, check, report)) {
    SetStanding(observer, Standing::kServing, "");
    if (history == nullptr || !check.query.write) return;
    if (!report.table_problem.empty()) observer.write_failed = context.now;
    // An earlier leader wrote a mark with this number and did not log it. Retry with a higher one.
    if (report.row != check.query.write && report.table_problem.empty()) {
      marks_at_ = context.now + kRecheckInterval;
      return;
    }
    written_ = MarkWritten(*history, check, report);
    written_->covers_unlisted = unlisted_since_ != 0;
    if (unlisted_since_ <= check.query.request) unlisted_since_ = 0;
  } else if (!context.leads) {
    SetStanding(observer, Standing::kRefused, "the leader has not accepted its server");
  } else if (observer.candidate_since == 0) {
    SetStanding(observer, Standing::kUnchecked, "");
    observer.candidate_since = next_request_;
  }
}

bool HistoryWatch::OthersChecked(const Observer& candidate) {
  bool checked = true;
  for (auto& [link, other] : observers_) {
    const bool may_serve = other.standing == Standing::kServing ||
                           (other.standing == Standing::kUnchecked && other.candidate_since == 0);
    if (!may_serve) continue;
    if (other.standing == Standing::kServing && other.report.request >= candidate.candidate_since) {
      continue;
    }
    checked = false;
    if (!other.waiting) other.due = {};
  }
  return checked;
}

bool HistoryWatch::IsContested(const ResourceHistory& history, const Observer& candidate) const {
  const std::string& server = history.generation.server;
  return std::ranges::any_of(observers_, [&](const auto& entry) {
    const Observer& other = entry.second;
    return other.candidate_since != 0 && other.report.same_database &&
           !IsSameRun(other.report, candidate.report) &&
           (candidate.report.server != server || other.report.server == server) &&
           !Successor(history, other.check, other.report).IsFenced();
  });
}

std::optional<HistoryChange> HistoryWatch::ChooseFirst(Observer& candidate) {
  const history::Report& report = candidate.report;
  for (const auto& [link, other] : observers_) {
    if (other.candidate_since == 0 || IsAccepted(report)) continue;
    if (IsSameRun(other.report, report)) continue;
    SetStanding(candidate, Standing::kRefused,
                "it reaches " + report.identity + " on " + report.server +
                    ", and another agent reaches a different writable database");
    return std::nullopt;
  }
  return FirstGeneration(report);
}

std::optional<HistoryChange> HistoryWatch::Choose(const Context& context,
                                                  const ResourceHistory& history,
                                                  Observer& candidate) {
  const history::Report& report = candidate.report;
  const Generation& current = history.generation;
  const bool accepted = IsAccepted(report);
  if (!accepted && !report.same_database) {
    SetStanding(
        candidate, Standing::kRefused,
        "it reaches a different database: " + report.identity + " instead of " + current.identity);
    return std::nullopt;
  }
  if (!accepted && Serving() != nullptr && !MutantOn(Mutant::kHistoryIgnoresRival)) {
    SetStanding(candidate, Standing::kRefused,
                "it reaches a second writable copy (" + report.server +
                    "), while the resource's server (" + current.server + ") is still writable");
    if (std::exchange(candidate.fenced, true)) return std::nullopt;
    return HistoryChange{.kind = HistoryChange::Kind::kFence,
                         .resource = resource_,
                         .generation = {.number = current.number},
                         .mark = {.row = {.number = NextMarkNumber(history, *Serving())}},
                         .rival = report.server};
  }
  if (!candidate.check.complete || candidate.check.mark != history.mark.row.number) {
    candidate.due = {};
    return std::nullopt;
  }
  const Successor successor(history, candidate.check, report);
  if (!accepted && successor.IsFenced()) {
    SetStanding(candidate, Standing::kRefused,
                "it reaches an old or diverged copy (" + report.server +
                    ") that has not followed the resource's server (" + current.server + ")");
    return std::nullopt;
  }
  if (!accepted && IsContested(history, candidate)) {
    SetStanding(candidate, Standing::kRefused,
                "it reaches one of two writable copies (" + report.server + ")");
    return std::nullopt;
  }
  return successor.NextGeneration(context.table, context.next);
}

std::optional<HistoryChange> HistoryWatch::NextChange(const Context& context,
                                                      const ResourceHistory* history) {
  if (written_) return std::exchange(written_, std::nullopt);
  if (context.now < context.agents_expected && history != nullptr) return std::nullopt;
  for (auto& [link, candidate] : observers_) {
    if (candidate.candidate_since == 0 || candidate.waiting || !OthersChecked(candidate)) continue;
    auto change =
        history == nullptr ? ChooseFirst(candidate) : Choose(context, *history, candidate);
    if (change) return change;
  }
  return std::nullopt;
}

Observer* HistoryWatch::Marker(const Context& context, const ResourceHistory& history) {
  Observer* best = nullptr;
  for (auto& [link, observer] : observers_) {
    if (observer.standing != Standing::kServing) continue;
    if (observer.waiting && observer.check.query.write) return nullptr;
    if (best == nullptr || (StoresMarks(observer) && !StoresMarks(*best))) best = &observer;
  }
  if (best == nullptr || best->waiting) return nullptr;
  const history::Mark& last = history.mark.row;
  const bool urgent = last.number < history.fence ||
                      last.number >> kMarkGenerationShift < history.generation.number ||
                      history.branches >= last.branches + kMarkBranches || history.HasLate();
  const bool failed = best->check.query.write && best->check.query.write != last;
  if (urgent && !failed) marks_at_ = {};
  const bool needed =
      urgent || history.branches > last.branches || unlisted_since_ != 0 ||
      (!history.mark.stored && StoresMarks(*best)) ||
      (best->report.proof == history::Proof::kRow && HasEndedSince(context, history));
  return needed ? best : nullptr;
}

void HistoryWatch::Ask(const Context& context, const ResourceHistory* history, bool mark,
                       Observer& observer) {
  observer.waiting = true;
  observer.asked_at = context.now;
  observer.due = context.now + kCheckInterval;
  ServerCheck& check = observer.check = {.query = {.request = next_request_++,
                                                   .resource = resource_,
                                                   .incarnation = context.next.incarnation,
                                                   .group = context.next.group}};
  if (history == nullptr) return;
  check.generation = history->generation.number;
  check.mark = history->mark.row.number;
  check.branches = history->branches;
  check.query.identity = history->generation.identity;
  check.query.run = history->generation.run;
  check.query.stored = history->stored;
  if (mark) {
    const Position oldest = context.oldest();
    check.query.write = {NextMarkNumber(*history, observer), check.branches, oldest.epoch,
                         oldest.seq};
    ProbeLateBranches(*history, &check);
    marks_at_ = context.now + kMarkInterval;
  } else if (observer.candidate_since != 0 &&
             (observer.standing == Standing::kUnchecked || Serving() == nullptr || accepted_)) {
    ProbeEverything(context.table, *history, &check);
  }
}

HistoryWatch::Actions HistoryWatch::Advance(const Context& context) {
  const ResourceHistory* history = context.table.state().histories.Find(resource_);
  NoteGeneration(history);
  for (auto& [link, observer] : observers_) Classify(context, history, observer);
  Actions actions;
  const auto wake_at = [&](MonotonicTime time) {
    if (time > context.now) actions.wake = std::min(actions.wake, time);
  };
  Observer* marker = nullptr;
  if (context.leads && context.now >= proposes_at_) {
    actions.change = NextChange(context, history);
    if (actions.change) proposes_at_ = MonotonicTime::max();
    if (!actions.change && history != nullptr) marker = Marker(context, *history);
  }
  for (auto& [link, observer] : observers_) {
    const bool mark = &observer == marker && context.now >= marks_at_;
    const MonotonicTime lost = observer.asked_at + kLostCheckTimeout;
    if (mark || context.now >= (observer.waiting ? lost : observer.due)) {
      Ask(context, history, mark, observer);
      actions.queries.emplace_back(link, observer.check.query);
    }
    wake_at(observer.waiting ? observer.asked_at + kAnswerTimeout : observer.due);
    wake_at(observer.asked_at + kLostCheckTimeout);
  }
  if (marker != nullptr) wake_at(marks_at_);
  wake_at(proposes_at_);
  wake_at(context.agents_expected);
  return actions;
}

}  // namespace assent::coordinator
