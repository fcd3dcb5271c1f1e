#include "coordinator/server/driver/log_follower.h"

#include <string>
#include <utility>

#include "base/failpoint.h"
#include "base/log/log.h"
#include "base/mutant.h"

namespace assent::coordinator {
namespace {

constexpr std::chrono::seconds kRefusedRetry{1};

AbortCause CauseOf(ApplyAnswer answer) {
  return answer == ApplyAnswer::kKeyConflict ? AbortCause::kKeyConflict : AbortCause::kPresumed;
}

std::string_view NameOf(BranchEnd end) {
  switch (end) {
    case BranchEnd::kHeuristicCommit:
      return "committed";
    case BranchEnd::kHazard:
      return "hazard";
    case BranchEnd::kHeuristicRollback:
    case BranchEnd::kRolledBack:
    case BranchEnd::kCommitted:
      break;
  }
  return "rolled_back";
}

}  // namespace

// ---- Entries ------------------------------------------------------------------------------------

Status LogFollower::Take(const LogSnapshot& event) {
  Result<DecisionTable::State> state = node_.codec.DecodeState(event.state);
  if (!state.ok()) {
    return {state.status().code(), "snapshot of the log up to entry " +
                                       std::to_string(event.index) + ": " +
                                       state.status().message()};
  }
  node_.table.Restore(std::move(*state));
  node_.applied_index = event.index;
  node_.applied_term = event.term;
  parts_.catalog.CountAgents();
  parts_.share.left().Rebuild(node_.table);
  parts_.groups.Applied();
  parts_.live.LookIntoSnapshot();
  parts_.live.SettleOlderThan(event.term);
  return Ok();
}

Status LogFollower::Take(const LogApplied& event) {
  for (const txlog::Applied& entry : event.entries) {
    if (Status status = Apply(entry); !status.ok()) return status;
  }
  return Ok();
}

Status LogFollower::Apply(const txlog::Applied& entry) {
  node_.applied_index = entry.index;
  node_.applied_term = entry.term;
  if (entry.record.empty()) {
    parts_.live.SettleOlderThan(entry.term);
    const bool own = node_.leader && entry.term == node_.term && !node_.own_entry_applied;
    return own ? BecomeReady() : Ok();
  }
  Result<Record> record = node_.codec.Decode(entry.record);
  if (!record.ok()) {
    return {record.status().code(), "log entry " + std::to_string(entry.index) + " of term " +
                                        std::to_string(entry.term) + ": " +
                                        record.status().message()};
  }
  // Not while the past is replayed: a step belongs to the transaction that takes it.
  const bool deciding = node_.Ready() && std::holds_alternative<Decision>(*record);
  if (deciding) ASSENT_FAILPOINT("coord.apply.before");
  const ApplyAnswer answer = node_.table.Apply(entry.term, *record);
  if (deciding) ASSENT_FAILPOINT("coord.apply.after");
  Status status = std::visit([&](const auto& r) { return AfterApply(r, answer); }, *record);
  if (status.ok()) parts_.live.SettleOlderThan(entry.term);
  parts_.locks.Applied();
  return status;
}

Status LogFollower::AfterApply(const GroupStart& record, ApplyAnswer answer) {
  if (answer == ApplyAnswer::kAccepted) {
    return node_.leader && drawing_ && node_.table.group() ? BecomeReady() : Ok();
  }
  LogError("group_start_ignored", {{"cluster", record.cluster}, {"uuid", record.cluster_uuid}});
  return Ok();
}

Status LogFollower::AfterApply(const Decision& record, ApplyAnswer answer) {
  const bool accepted = answer == ApplyAnswer::kAccepted;
  if (!node_.Has(LogFeature::kCatalog)) {
    // Finds a resource whose agent is down throughout the upgrade.
    for (const DecidedBranch& branch : record.branches) {
      node_.agents.unrecorded().Add({.name = branch.bqual.resource});
    }
  }
  if (accepted) parts_.share.left().Committed(node_.table, record.client_key);
  parts_.finishing.Recorded(record.gtrid);
  if (parts_.live.contains(record.gtrid)) {
    // A first record that was accepted stands, also when it is seen twice.
    if (answer == ApplyAnswer::kAlreadyDecided) return Ok();
    parts_.live.Deliver(record.gtrid, DecisionApplied{accepted, CauseOf(answer)});
  } else if (accepted && node_.Ready()) {
    parts_.finishing.Begin({.decision = record}, std::nullopt);
  }
  return Ok();
}

Status LogFollower::AfterApply(const End& record, ApplyAnswer) {
  for (const Gtrid& gtrid : record.gtrids) {
    const DecisionTable::Word word = node_.table.Look(gtrid);
    const bool open =
        word == DecisionTable::Word::kUnfinished || word == DecisionTable::Word::kBegun;
    if (!open) parts_.finishing.Drop(gtrid);
    parts_.locks.TransactionEnded(gtrid);
  }
  parts_.backups.GiveWaiting();
  if (node_.Ready()) ASSENT_FAILPOINT("coord.end.after");
  return Ok();
}

Status LogFollower::AfterApply(const Heuristic& record, ApplyAnswer answer) {
  if (answer == ApplyAnswer::kAccepted) {
    if (node_.Ready()) node_.metrics.heuristics[static_cast<size_t>(record.end)].Add();
    const auto* finishing = parts_.finishing.Find(record.gid.gtrid);
    LogWarning("heuristic", {{"gtrid", ToString(record.gid.gtrid)},
                             {"trace_id", finishing ? TraceIdOf(finishing->trace) : ""},
                             {"branch", ToString(record.gid.bqual)},
                             {"state", NameOf(record.end)},
                             {"detail", record.detail}});
  }
  if (node_.table.ListsCommit(record.gid) || parts_.finishing.Find(record.gid.gtrid) != nullptr) {
    parts_.finishing.Deliver(record.gid.gtrid,
                             HeuristicLogged{record.gid, record.end, record.detail});
  } else if (AgentRegistry::Link* link =
                 node_.agents.Serving(record.gid.bqual.resource, /*preferred=*/"")) {
    // It is on record: whoever reported it need not repeat it. If another agent did, its next
    // report is answered so.
    if (!record.detail.starts_with(kListedAsPrepared)) link->gathered.forget.push_back(record.gid);
  }
  node_.unapplied_heuristics.erase(record.gid);
  parts_.absent.Recorded(record.gid);
  return Ok();
}

Status LogFollower::AfterApply(const ForgetHeuristic& record, ApplyAnswer answer) {
  if (answer == ApplyAnswer::kAccepted) {
    LogInfo("heuristic_forgotten", {{"gtrid", ToString(record.gtrid)}});
  }
  if (node_.table.Find(record.gtrid) == nullptr) parts_.finishing.Drop(record.gtrid);
  parts_.recorded.Forgotten(record.gtrid);
  parts_.absent.Forgotten(record.gtrid);
  return Ok();
}

Status LogFollower::AfterApply(const Tick&, ApplyAnswer) {
  parts_.share.left().DropExpired(node_.table);
  return Ok();
}

Status LogFollower::AfterApply(const QuorumBegin& record, ApplyAnswer answer) {
  if (answer == ApplyAnswer::kAlreadyDecided) return Ok();  // Seen twice.
  parts_.live.Deliver(record.gtrid,
                      BeginApplied{answer == ApplyAnswer::kAccepted, CauseOf(answer)});
  return Ok();
}

Status LogFollower::AfterApply(const QuorumAsked& record, ApplyAnswer) {
  if (const std::optional<quorum::Answer> answer = node_.table.GroupAnswers(record)) {
    parts_.live.GroupAnswered(record.gtrid, *answer);
  }
  return Ok();
}

Status LogFollower::AfterApply(const AbortDecision& record, ApplyAnswer answer) {
  parts_.finishing.Recorded(record.gtrid);
  if (answer != ApplyAnswer::kNotFound) {
    parts_.live.Deliver(record.gtrid, DecisionApplied{false, AbortCause::kPresumed});
  }
  return Ok();
}

Status LogFollower::AfterApply(const acts::Act& record, ApplyAnswer answer) {
  if (answer == ApplyAnswer::kAccepted) parts_.acts.Applied(record);
  return Ok();
}

Status LogFollower::AfterApply(const LockChanges& record, ApplyAnswer) {
  parts_.locks.Applied(record.changes);
  return Ok();
}

Status LogFollower::AfterApply(const MoreGroups&, ApplyAnswer) {
  parts_.groups.Applied();
  TellFollowersNow();
  return Ok();
}

Status LogFollower::AfterApply(const OpenGroups&, ApplyAnswer) {
  parts_.groups.Applied();
  TellFollowersNow();
  return Ok();
}

Status LogFollower::AfterApply(const KeysMoved&, ApplyAnswer) {
  parts_.share.left().Moved(node_.table);
  parts_.share.Answered();
  TellFollowersNow();
  return Ok();
}

Status LogFollower::AfterApply(const GroupNote& record, ApplyAnswer) {
  if (node_.others != nullptr && node_.table.group()) {
    node_.others->Pass(
        {.group = node_.table.group()->group, .term = node_.applied_term, .note = record});
  }
  TellFollowersNow();
  return Ok();
}

Status LogFollower::AfterApply(const CatalogChange& record, ApplyAnswer) {
  parts_.catalog.Applied(record);
  return Ok();
}

Status LogFollower::AfterApply(const RecordSetRaised& record, ApplyAnswer answer) {
  if (answer == ApplyAnswer::kAccepted && node_.Ready()) {
    LogInfo("record_set_raised",
            {{"group", node_.table.group()->group}, {"record_set", record.record_set}});
  }
  return Ok();
}

// Other groups' leaders wait for the entry. Without a barrier, followers would only learn with the
// next heartbeat that it is committed.
void LogFollower::TellFollowersNow() {
  if (node_.Ready()) node_.log->ReadBarrier([](const Status&) {});
}

// ---- Leadership ---------------------------------------------------------------------------------

Status LogFollower::Take(const LogLeadership& event) {
  if (event.term == node_.term && event.leader == node_.leader) return Ok();
  if (node_.leader) LoseLeadership();
  node_.term = event.term;
  node_.leader = event.leader;
  node_.own_entry_applied = false;
  node_.next_seq = 0;
  drawing_ = false;
  if (!node_.leader) AnnounceLeadership();
  return Ok();
}

void LogFollower::LoseLeadership() {
  LogWarning("leadership_lost", {{"term", node_.term},
                                 {"live", parts_.live.all().size()},
                                 {"unfinished", parts_.finishing.all().size()}});
  tell_serving_(false);
  // A later term must never find a transaction of an older one alive: another leader may have
  // answered ABORT for it meanwhile.
  if (!MutantOn(Mutant::kLiveKeptAcrossTerms)) {
    node_.metrics.unknown.Add(parts_.live.all().size());
    parts_.live.Destroy(node_.NotLeader(Unavailable(
        "this coordinator lost leadership: retry with the same gtrid at the new leader")));
  }
  parts_.finishing.Destroy();
  parts_.absent.LeadLost();
  node_.unapplied_heuristics.clear();
  const Refusal lost =
      node_.NotLeader(Unavailable("this coordinator lost leadership: ask the new leader"));
  parts_.backups.AnswerWaiting(lost);
  parts_.handover.LeadLost();
  parts_.recorded.AnswerForgetters(lost);
  parts_.groups.LeadLost(lost);
  parts_.catalog.Fail(lost);
  parts_.acts.LeadLost(lost);
  parts_.clients.Dismiss(lost);
  parts_.joins.LeadLost(lost);
  parts_.locks.LeadLost(lost);
}

// The no-op of our own term is applied: every decision of older terms is in the table, and what is
// not there never will be.
Status LogFollower::BecomeReady() {
  if (!node_.table.state().group) {
    return FailedPrecondition(
        "the log has no group start record: the data directory was not made by assentd "
        "--bootstrap");
  }
  if (!node_.table.group()) {
    DrawIncarnation();
    return Ok();
  }
  node_.own_entry_applied = true;
  node_.ready_at = node_.now;
  LogInfo("leading", {{"term", node_.term},
                      {"applied_index", node_.applied_index},
                      {"unfinished", node_.table.state().unfinished.size()}});
  parts_.groups.Raise();
  AnnounceLeadership();
  for (const auto& [gtrid, entry] : node_.table.state().unfinished) {
    if (MutantOn(Mutant::kPhaseTwoNotResumed)) break;
    parts_.finishing.Begin(entry, std::nullopt);
  }
  for (const auto& [gtrid, begun] : node_.table.state().begun) parts_.live.Resume(begun);
  parts_.locks.LeadTaken();
  parts_.absent.LeadTaken();
  parts_.catalog.LeadTaken();
  parts_.operators.ResumeDrains();
  if (!std::exchange(tick_set_, true)) {
    node_.timers.Add(node_.now + node_.limits.tick, {TimerKind::kTick, {}});
  }
  tell_serving_(true);
  return Ok();
}

// Anew for every group, also for one that is set up with the same options after all its disks were
// lost: nothing else keeps it from answering for the one before
// (docs/internals/protocols.md 1.1, 14.9).
void LogFollower::DrawIncarnation() {
  drawing_ = true;
  GroupStart start = *node_.table.state().group;
  while (start.incarnation == 0) start.incarnation = node_.limits.draw();
  start.record_set = kInitialRecordSet;
  node_.Propose(start, node_.term, StartProposal{});
}

void LogFollower::DrawAgain() {
  if (node_.leader && drawing_ && !node_.table.group()) DrawIncarnation();
}

void LogFollower::AnnounceLeadership() {
  for (auto& [id, link] : node_.agents.links()) {
    link.gathered.leadership = LeadershipNews{node_.term, node_.Ready(), node_.next_seq};
  }
}

// ---- Proposals and snapshots --------------------------------------------------------------------

Status LogFollower::Take(const ProposalAnswered& event) {
  std::visit([&](const auto& about) { Answered(about, event.fate); }, event.about);
  return Ok();
}

void LogFollower::Answered(const DecisionProposal& about, txlog::Fate fate) {
  switch (fate) {
    case txlog::Fate::kDurable:
      // Only with this seeded bug does anybody listen to durability.
      if (MutantOn(Mutant::kActOnDurability)) {
        parts_.live.Deliver(about.gtrid, DecisionApplied{true, {}});
      }
      return;
    case txlog::Fate::kRefused:
      LogWarning("proposal_refused", {{"gtrid", ToString(about.gtrid)}});
      parts_.live.Deliver(about.gtrid, ProposalRefused{});
      return;
    case txlog::Fate::kInDoubt:
      parts_.live.Deliver(about.gtrid, ProposalInDoubt{});
      return;
  }
}

void LogFollower::Answered(const HeuristicProposal& about, txlog::Fate fate) {
  if (fate != txlog::Fate::kRefused || !node_.Ready()) return;
  parts_.finishing.HeuristicRefused(about.record.gid.gtrid, kRefusedRetry);
}

void LogFollower::Answered(const EndProposal& about, txlog::Fate fate) {
  if (fate != txlog::Fate::kRefused || !node_.Ready()) return;
  parts_.backups.EndsRefused();
  parts_.finishing.ends().Refused(about.gtrids, kRefusedRetry);
}

void LogFollower::Answered(const ForgetProposal& about, txlog::Fate fate) {
  if (fate != txlog::Fate::kDurable) parts_.recorded.ForgetRefused(about.gtrid);
}

void LogFollower::Answered(const TickProposal&, txlog::Fate) {}

void LogFollower::Answered(const BeginProposal& about, txlog::Fate fate) {
  if (fate == txlog::Fate::kRefused) parts_.live.Deliver(about.gtrid, ProposalRefused{});
}

void LogFollower::Answered(const AskProposal& about, txlog::Fate fate) {
  if (fate == txlog::Fate::kRefused) parts_.live.GroupRefused(about.gtrid);
}

void LogFollower::Answered(const OutcomeProposal& about, txlog::Fate fate) {
  if (fate == txlog::Fate::kRefused) parts_.finishing.RecordIn(about.gtrid, kRefusedRetry);
}

void LogFollower::Answered(const ActProposal& about, txlog::Fate fate) {
  if (fate == txlog::Fate::kRefused) parts_.acts.Refused(about);
}

void LogFollower::Answered(const LockProposal& about, txlog::Fate fate) {
  if (fate == txlog::Fate::kRefused && node_.Ready()) parts_.locks.Refused(about);
}

void LogFollower::Answered(const GroupsProposal&, txlog::Fate fate) {
  if (fate == txlog::Fate::kRefused) parts_.groups.Refused();
}

void LogFollower::Answered(const CatalogProposal&, txlog::Fate fate) {
  if (fate != txlog::Fate::kRefused) return;
  parts_.catalog.Fail({Unavailable("the log refused the record, and nothing was done: retry")});
}

void LogFollower::Answered(const KeysProposal&, txlog::Fate fate) {
  if (fate == txlog::Fate::kRefused) parts_.share.Answered();
}

void LogFollower::Answered(const StartProposal&, txlog::Fate fate) {
  if (fate != txlog::Fate::kRefused || !node_.leader || node_.table.group()) return;
  LogWarning("group_start_refused", {{"term", node_.term}});
  node_.timers.Add(node_.now + kRefusedRetry, {TimerKind::kDrawAgain, {}});
}

Status LogFollower::Take(const SnapshotWanted&) {
  node_.log->SaveSnapshot(node_.applied_index, node_.codec.EncodeState(node_.table.state()));
  return Ok();
}

}  // namespace assent::coordinator
