#include "coordinator/server/transactions/absent_branches.h"

#include <algorithm>
#include <utility>

#include "base/log/log.h"
#include "base/mutant.h"
#include "link/absence_words.h"

namespace assent::coordinator {

// ---- Events -------------------------------------------------------------------------------------

bool AbsentBranches::Takes(const std::string& agent, const FinishReported& report) {
  const Gid& gid = report.gid;
  const auto known = entries_.find(gid);
  Entry* entry = known == entries_.end() ? nullptr : &known->second;
  if (IsUnexplainedAbsence(report.state, report.detail)) {
    // After END, the branch may have been prepared again.
    if (finishing_.Find(gid.gtrid) == nullptr && IsToCommit(gid).value_or(false) &&
        !report.detail.starts_with(link::kKnownBeforeEnd)) {
      return false;
    }
    if (entry == nullptr && node_.Ready() && !RecordOf(gid)) {
      entry = Add(gid, agent, WithReporter(report.detail, agent));
    }
    if (entry == nullptr) return false;
    entry->core.Reported(agent);
    entry->unacknowledged.insert(agent);
    Review(gid);
    return true;
  }
  if (entry == nullptr || report.state == BranchState::kCommitting) return false;
  if (report.state != entry->core.decided()) {
    entry->core.Contradicted();
    if (!entry->on_record) return false;
    // The log holds one outcome per branch. Unacknowledged, this one is repeated to each leader.
    entry->contradicting.insert(agent);
    LogWarning("hazard_confirmed",
               {{"gid", ToString(gid)}, {"agent", agent}, {"detail", report.detail}});
    return true;
  }
  // An agent also reports a rollback of a branch that it merely did not find.
  if (!entry->core.commits() || finishing_.Find(gid.gtrid) == nullptr) return false;
  const bool will_alone = report.detail == link::kCommitUnconfirmed;
  Claimed(agent, {gid, will_alone ? BranchState::kCommitting : report.state});
  return true;
}

void AbsentBranches::Claimed(const std::string& agent, const link::Claim& claim) {
  const auto known = entries_.find(claim.gid);
  if (known == entries_.end()) return;
  known->second.core.Claimed(agent, claim.state);
  Review(claim.gid);
}

void AbsentBranches::NoteQuestions(const std::string& agent, const link::AgentInput& input) {
  const auto note = [&](const Gid& gid) {
    const auto known = entries_.find(gid);
    if (known != entries_.end()) known->second.core.NoteLateCommit(agent);
  };
  for (const VoteCast& vote : input.votes) note(vote.gid);
  for (const Inquiry& inquiry : input.inquiries) note(inquiry.gid);
}

void AbsentBranches::Recorded(const Gid& gid) {
  const std::optional<Heuristic> record = node_.Ready() ? RecordOf(gid) : std::nullopt;
  if (!record) return;
  const std::string reporter = ReporterOf(record->end, record->detail);
  if (!entries_.contains(gid) &&
      (reporter.empty() || Add(gid, reporter, record->detail) == nullptr)) {
    return;
  }
  Entry& entry = entries_.at(gid);
  if (reporter.empty()) entry.core.Contradicted();
  entry.on_record = true;
  entry.proposed = false;
  Review(gid);
}

void AbsentBranches::Forgotten(const Gtrid& gtrid) {
  for (auto it = entries_.begin(); it != entries_.end();) {
    auto& [gid, entry] = *it;
    if (gid.gtrid != gtrid || !entry.on_record) {
      ++it;
      continue;
    }
    entry.unacknowledged.insert(entry.core.finisher());
    entry.unacknowledged.merge(entry.contradicting);
    Acknowledge(gid, entry);
    it = entries_.erase(it);
  }
}

void AbsentBranches::OnLeadershipGained() {
  for (const auto& [gtrid, unfinished] : node_.table().state().unfinished) {
    for (const Heuristic& record : unfinished.heuristics) Recorded(record.gid);
  }
  for (const auto& [gtrid, strays] : node_.table().state().strays) {
    for (const Heuristic& record : strays) Recorded(record.gid);
  }
}

void AbsentBranches::OnLeadershipLost() {
  entries_.clear();
  node_.timers().Cancel(std::exchange(timer_, std::nullopt));
}

void AbsentBranches::TimerFired() {
  timer_.reset();
  std::vector<Gid> gids;
  for (auto& [gid, entry] : entries_) {
    entry.proposed = false;
    Ask(gid, entry);
    gids.push_back(gid);
  }
  for (const Gid& gid : gids) Review(gid);
  SetTimer();
}

// ---- Steps --------------------------------------------------------------------------------------

AbsentBranches::Entry* AbsentBranches::Add(const Gid& gid, const std::string& reporter,
                                           const std::string& detail) {
  const std::optional<bool> commit = IsToCommit(gid);
  if (!commit) return nullptr;
  // No record would remind a later leader of an aborted transaction, so its wait is short.
  const Duration wait = *commit ? node_.limits().absence_wait : node_.limits().resend;
  Entry& entry =
      entries_.emplace(gid, Entry{Absence(*commit), detail, node_.now() + wait}).first->second;
  entry.core.Reported(reporter);
  Ask(gid, entry);
  SetTimer();
  return &entry;
}

void AbsentBranches::Ask(const Gid& gid, const Entry& entry) {
  for (const LinkId id : node_.agents().AnnouncingLinks(gid.bqual.resource)) {
    AgentRegistry::Link& link = *node_.agents().Find(id);
    if (entry.core.ShouldAsk(link.hello.agent_id)) link.gathered.absent.push_back(gid);
  }
}

void AbsentBranches::Review(const Gid& gid) {
  Entry& entry = entries_.at(gid);
  if (entry.on_record) return ReviewRecorded(gid, entry);
  const Absence::Verdict verdict = entry.core.Judge(Awaited(gid, entry));
  // The END of a commit shows that the branch was accounted for.
  if (finishing_.Find(gid.gtrid) == nullptr &&
      (entry.core.commits() || verdict == Absence::Verdict::kFinished)) {
    LogWarning("absence_dismissed", {{"gtrid", ToString(gid.gtrid)},
                                     {"branch", ToString(gid.bqual)},
                                     {"finished_by", entry.core.finisher()},
                                     {"detail", entry.detail}});
    Acknowledge(gid, entry);
    entries_.erase(gid);
    return;
  }
  switch (verdict) {
    case Absence::Verdict::kWait:
      finishing_.Deliver(gid.gtrid,
                         BranchWaits{gid,
                                     "the database no longer lists it; waiting for the other "
                                     "agents of the resource, which may have finished it",
                                     /*absent=*/true});
      break;
    case Absence::Verdict::kFinished:
      if (IsPending(gid)) finishing_.Report(entry.core.finisher(), {gid, entry.core.decided(), ""});
      break;
    case Absence::Verdict::kHazard:
      if (std::exchange(entry.proposed, true)) break;
      if (IsPending(gid)) {
        finishing_.Report(ReporterOf(BranchEnd::kHazard, entry.detail),
                          {gid, BranchState::kHazard, entry.detail});
      } else if (!entry.core.commits()) {
        const Heuristic stray{gid, BranchEnd::kHazard, entry.detail};
        finishing_.LogHeuristic(stray);
      }
      break;
  }
}

void AbsentBranches::ReviewRecorded(const Gid& gid, Entry& entry) {
  if (!entry.unacknowledged.empty()) {
    // A later leader starts phase two of an abort without its heuristic outcomes.
    finishing_.Deliver(gid.gtrid, HeuristicLogged{gid, BranchEnd::kHazard, entry.detail});
    Acknowledge(gid, entry);
  }
  if (entry.proposed || !IsRefuted(gid)) return;
  if (!MayWithdraw(gid.gtrid) && !MutantOn(Mutant::kHazardWithdrawnEarly)) return;
  entry.proposed = true;
  LogWarning("hazard_withdrawn", {{"gtrid", ToString(gid.gtrid)},
                                  {"branch", ToString(gid.bqual)},
                                  {"finished_by", entry.core.finisher()}});
  recorded_.LogForget(gid.gtrid);
}

// Any agent may hold a contradiction that only an earlier leader received.
bool AbsentBranches::IsRefuted(const Gid& gid) const {
  const auto known = entries_.find(gid);
  if (known == entries_.end()) return false;
  std::set<std::string> awaited = Awaited(gid, known->second);
  for (const LinkId id : node_.agents().AnnouncingLinks(gid.bqual.resource)) {
    awaited.insert(node_.agents().Find(id)->hello.agent_id);
  }
  return known->second.core.IsRefuted(awaited);
}

// FORGET ends the transaction and drops all of its heuristic outcomes, including any that reach the
// log before it.
bool AbsentBranches::MayWithdraw(const Gtrid& gtrid) const {
  if (finishing_.HasUnappliedHeuristic(gtrid)) return false;
  if (const FinishingTransactions::Transaction* finishing = finishing_.Find(gtrid)) {
    const bool decided_commit = node_.table().Find(gtrid) != nullptr;
    if (!decided_commit || !finishing->core.Pending().empty()) return false;
  }
  return std::ranges::all_of(RecordsOf(gtrid),
                             [this](const Heuristic& record) { return IsRefuted(record.gid); });
}

// A disconnected agent repeats its report when it reconnects.
void AbsentBranches::Acknowledge(const Gid& gid, Entry& entry) {
  for (const std::string& agent : std::exchange(entry.unacknowledged, {})) {
    if (AgentRegistry::Link* link = node_.agents().FindAgent(agent)) {
      link->gathered.forget.push_back(gid);
    }
  }
}

void AbsentBranches::SetTimer() {
  if (timer_ || entries_.empty()) return;
  timer_ = node_.timers().Add(node_.now() + node_.limits().resend, [this] { TimerFired(); });
}

// ---- Leader state -------------------------------------------------------------------------------

std::optional<bool> AbsentBranches::IsToCommit(const Gid& gid) const {
  if (const FinishingTransactions::Transaction* finishing = finishing_.Find(gid.gtrid)) {
    if (finishing->core.Find(gid) != nullptr) return finishing->core.commits();
  }
  const AgentAnswer answer = recorded_.AnswerFor(gid);
  if (answer != AgentAnswer::kCommit && answer != AgentAnswer::kAbort) return std::nullopt;
  return answer == AgentAnswer::kCommit;
}

bool AbsentBranches::IsPending(const Gid& gid) const {
  const FinishingTransactions::Transaction* finishing = finishing_.Find(gid.gtrid);
  const PhaseTwo::Branch* branch = finishing == nullptr ? nullptr : finishing->core.Find(gid);
  return branch != nullptr && branch->phase == PhaseTwo::BranchPhase::kPending;
}

std::set<std::string> AbsentBranches::Awaited(const Gid& gid, const Entry& entry) const {
  if (node_.now() >= entry.wait_until) return {};
  return node_.agents().EverServing(gid.bqual.resource);
}

std::vector<Heuristic> AbsentBranches::RecordsOf(const Gtrid& gtrid) const {
  std::vector<Heuristic> records;
  if (const auto* unfinished = node_.table().Find(gtrid)) records = unfinished->heuristics;
  if (const auto* strays = node_.table().FindStrays(gtrid)) {
    records.insert(records.end(), strays->begin(), strays->end());
  }
  return records;
}

std::optional<Heuristic> AbsentBranches::RecordOf(const Gid& gid) const {
  for (Heuristic& record : RecordsOf(gid.gtrid)) {
    if (record.gid == gid) return std::move(record);
  }
  return std::nullopt;
}

}  // namespace assent::coordinator
