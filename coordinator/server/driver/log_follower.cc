#include "coordinator/server/driver/log_follower.h"

#include <string>
#include <utility>

#include "base/failpoint.h"
#include "base/log/log.h"
#include "base/mutant.h"

namespace assent::coordinator {
namespace {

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
  Result<DecisionTable::State> state = node_.codec().DecodeState(event.state);
  if (!state.ok()) {
    return {state.status().code(), "snapshot of the log up to entry " +
                                       std::to_string(event.index) + ": " +
                                       state.status().message()};
  }
  replica_.table.Restore(std::move(*state));
  replica_.applied_index = event.index;
  replica_.applied_term = event.term;
  parts_.catalog.CountAgents();
  parts_.share.left().Rebuild(node_.table());
  parts_.groups.Applied();
  parts_.live.LookIntoSnapshot();
  parts_.live.SettleOlderThan(event.term);
  return parts_.policy.Applied();
}

Status LogFollower::Take(const LogApplied& event) {
  for (const txlog::Applied& entry : event.entries) {
    if (Status status = Apply(entry); !status.ok()) return status;
  }
  return Ok();
}

Status LogFollower::Apply(const txlog::Applied& entry) {
  replica_.applied_index = entry.index;
  replica_.applied_term = entry.term;
  if (entry.record.empty()) {
    parts_.live.SettleOlderThan(entry.term);
    const bool own = node_.leader() && entry.term == node_.term() && !replica_.own_entry_applied;
    return own ? BecomeReady() : Ok();
  }
  Result<Record> record = node_.codec().Decode(entry.record);
  if (!record.ok()) {
    return {record.status().code(), "log entry " + std::to_string(entry.index) + " of term " +
                                        std::to_string(entry.term) + ": " +
                                        record.status().message()};
  }
  // Not during log replay: a step belongs to the transaction that takes it.
  const bool deciding = node_.Ready() && std::holds_alternative<Decision>(*record);
  if (deciding) ASSENT_FAILPOINT("coord.apply.before");
  const ApplyAnswer answer = replica_.table.Apply(entry.term, *record);
  if (deciding) ASSENT_FAILPOINT("coord.apply.after");
  Status status = std::visit([&](const auto& r) { return AfterApply(r, answer); }, *record);
  if (status.ok()) parts_.live.SettleOlderThan(entry.term);
  parts_.locks.Applied(replica_.table.TakeChangedLocks());
  return status;
}

Status LogFollower::AfterApply(const GroupStart& record, ApplyAnswer answer) {
  if (answer == ApplyAnswer::kAccepted) {
    return node_.leader() && drawing_ && node_.table().group() ? BecomeReady() : Ok();
  }
  LogError("group_start_ignored", {{"cluster", record.cluster}, {"uuid", record.cluster_uuid}});
  return Ok();
}

Status LogFollower::AfterApply(const Decision& record, ApplyAnswer answer) {
  parts_.histories.Applied(record);
  const bool accepted = answer == ApplyAnswer::kAccepted;
  if (!node_.Has(LogFeature::kCatalog)) {
    // Finds a resource whose agent is down throughout the upgrade.
    for (const DecidedBranch& branch : record.branches) {
      node_.agents().unrecorded().Add({.name = branch.bqual.resource});
    }
  }
  if (accepted) parts_.share.left().Committed(node_.table(), record.client_key);
  parts_.finishing.Recorded(record.gtrid);
  if (parts_.live.contains(record.gtrid)) {
    // An accepted first record stays valid even if it is seen twice.
    if (answer == ApplyAnswer::kAlreadyDecided) return Ok();
    parts_.live.Deliver(record.gtrid, DecisionApplied{accepted, CauseOf(answer)});
  } else if (accepted && node_.Ready()) {
    parts_.finishing.Begin({.decision = record}, std::nullopt);
  }
  return Ok();
}

Status LogFollower::AfterApply(const End& record, ApplyAnswer) {
  for (const Gtrid& gtrid : record.gtrids) {
    const DecisionTable::LoggedState word = node_.table().LoggedStateOf(gtrid);
    const bool open = word == DecisionTable::LoggedState::kUnfinished ||
                      word == DecisionTable::LoggedState::kBegun;
    if (!open) parts_.finishing.Drop(gtrid);
    parts_.locks.TransactionEnded(gtrid);
  }
  parts_.backups.GiveWaiting();
  if (node_.Ready()) ASSENT_FAILPOINT("coord.end.after");
  return Ok();
}

Status LogFollower::AfterApply(const Heuristic& record, ApplyAnswer answer) {
  if (answer == ApplyAnswer::kAccepted) {
    if (node_.Ready()) node_.metrics().heuristics[static_cast<size_t>(record.end)].Add();
    const auto* finishing = parts_.finishing.Find(record.gid.gtrid);
    LogWarning("heuristic", {{"gtrid", ToString(record.gid.gtrid)},
                             {"trace_id", finishing ? TraceIdOf(finishing->trace) : ""},
                             {"branch", ToString(record.gid.bqual)},
                             {"state", NameOf(record.end)},
                             {"detail", record.detail}});
  }
  if (node_.table().ListsCommit(record.gid) || parts_.finishing.Find(record.gid.gtrid) != nullptr) {
    parts_.finishing.Deliver(record.gid.gtrid,
                             HeuristicLogged{record.gid, record.end, record.detail});
  } else if (AgentRegistry::Link* link =
                 node_.agents().Serving(record.gid.bqual.resource, /*preferred=*/"")) {
    // The outcome is logged, so its reporter can stop repeating it. If that was another agent, its
    // next report is acknowledged.
    if (!record.detail.starts_with(kListedAsPrepared)) link->gathered.forget.push_back(record.gid);
  }
  parts_.finishing.HeuristicApplied(record.gid);
  parts_.absent.Recorded(record.gid);
  return Ok();
}

Status LogFollower::AfterApply(const ForgetHeuristic& record, ApplyAnswer answer) {
  if (answer == ApplyAnswer::kAccepted) {
    LogInfo("heuristic_forgotten", {{"gtrid", ToString(record.gtrid)}});
  }
  if (node_.table().Find(record.gtrid) == nullptr) parts_.finishing.Drop(record.gtrid);
  parts_.recorded.Forgotten(record.gtrid);
  parts_.absent.Forgotten(record.gtrid);
  return Ok();
}

Status LogFollower::AfterApply(const Tick&, ApplyAnswer) {
  parts_.share.left().DropExpired(node_.table());
  return Ok();
}

Status LogFollower::AfterApply(const QuorumBegin& record, ApplyAnswer answer) {
  if (answer == ApplyAnswer::kAlreadyDecided) return Ok();  // Seen twice.
  parts_.live.Deliver(record.gtrid,
                      BeginApplied{answer == ApplyAnswer::kAccepted, CauseOf(answer)});
  return Ok();
}

Status LogFollower::AfterApply(const QuorumAsked& record, ApplyAnswer) {
  if (const std::optional<quorum::Answer> answer = node_.table().GroupAnswers(record)) {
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
  parts_.locks.Applied(replica_.table.TakeChangedLocks(), record.changes);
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
  parts_.share.left().Moved(node_.table());
  parts_.share.Answered();
  TellFollowersNow();
  return Ok();
}

Status LogFollower::AfterApply(const GroupNote& record, ApplyAnswer) {
  if (node_.others() != nullptr && node_.table().group()) {
    node_.others()->Pass(
        {.group = node_.table().group()->group, .term = node_.applied_term(), .note = record});
  }
  TellFollowersNow();
  return Ok();
}

Status LogFollower::AfterApply(const HistoryChange& record, ApplyAnswer answer) {
  parts_.histories.Applied(record, answer == ApplyAnswer::kAccepted);
  parts_.history_commands.Applied(record, answer == ApplyAnswer::kAccepted);
  if (record.kind == HistoryChange::Kind::kGeneration) {
    node_.agents().SightAll();  // The catalog has ignored the description of a refused database.
    parts_.catalog.Sighted();
  }
  return Ok();
}

Status LogFollower::AfterApply(const CatalogChange& record, ApplyAnswer) {
  parts_.catalog.Applied(record);
  return Ok();
}

Status LogFollower::AfterApply(const RecordSetRaised& record, ApplyAnswer answer) {
  if (answer == ApplyAnswer::kAccepted && node_.Ready()) {
    LogInfo("record_set_raised",
            {{"group", node_.table().group()->group}, {"record_set", record.record_set}});
  }
  return Ok();
}

Status LogFollower::AfterApply(const OnePhaseEnds& record, ApplyAnswer) {
  node_.unlogged().Remove(record);
  return Ok();
}

Status LogFollower::AfterApply(const access::PolicyRecord&, ApplyAnswer) {
  TellFollowersNow();
  return parts_.policy.Applied();
}

// Other groups' leaders wait for the entry. Without a barrier, followers would only learn with the
// next heartbeat that it is committed.
void LogFollower::TellFollowersNow() {
  if (node_.Ready()) node_.log().ReadBarrier([](const Status&) {});
}

// ---- Leadership ---------------------------------------------------------------------------------

Status LogFollower::Take(const LogLeadership& event) {
  if (event.term == node_.term() && event.leader == node_.leader()) return Ok();
  if (node_.leader()) LoseLeadership();
  replica_.term = event.term;
  replica_.leader = event.leader;
  replica_.own_entry_applied = false;
  node_.RestartSequence();
  drawing_ = false;
  if (!node_.leader()) AnnounceLeadership();
  return Ok();
}

void LogFollower::LoseLeadership() {
  LogWarning("leadership_lost", {{"term", node_.term()},
                                 {"live", parts_.live.all().size()},
                                 {"unfinished", parts_.finishing.all().size()}});
  tell_serving_(false);
  // A later term must never find a transaction of an older one alive: another leader may have
  // answered ABORT for it meanwhile.
  if (!MutantOn(Mutant::kLiveKeptAcrossTerms)) {
    node_.metrics().unknown.Add(parts_.live.all().size());
    parts_.live.Destroy(node_.NotLeader(Unavailable(
        "this coordinator lost leadership: retry with the same gtrid at the new leader")));
  }
  parts_.finishing.Destroy();
  parts_.absent.OnLeadershipLost();
  const Refusal lost =
      node_.NotLeader(Unavailable("this coordinator lost leadership: retry at the new leader"));
  parts_.backups.AnswerWaiting(lost);
  parts_.handover.OnLeadershipLost();
  parts_.recorded.AnswerForgetters(lost);
  parts_.groups.OnLeadershipLost(lost);
  parts_.catalog.Fail(lost);
  parts_.history_commands.Fail(lost);
  parts_.policy.Fail(lost);
  parts_.acts.OnLeadershipLost(lost);
  parts_.clients.Dismiss(lost);
  parts_.joins.OnLeadershipLost(lost);
  parts_.batches.OnLeadershipLost(lost);
  parts_.locks.OnLeadershipLost(lost);
}

// This term's no-op entry is applied, so the table has every decision of older terms; no other can
// appear later.
Status LogFollower::BecomeReady() {
  if (!node_.table().state().group) {
    return FailedPrecondition(
        "the log has no group start record: the data directory was not created by assentd "
        "--bootstrap");
  }
  if (!node_.table().group()) {
    DrawIncarnation();
    return Ok();
  }
  replica_.own_entry_applied = true;
  replica_.ready_at = node_.now();
  LogInfo("leading", {{"term", node_.term()},
                      {"applied_index", node_.applied_index()},
                      {"unfinished", node_.table().state().unfinished.size()}});
  parts_.groups.Raise();
  AnnounceLeadership();
  for (const auto& [gtrid, entry] : node_.table().state().unfinished) {
    if (MutantOn(Mutant::kPhaseTwoNotResumed)) break;
    parts_.finishing.Begin(entry, std::nullopt);
  }
  for (const auto& [gtrid, begun] : node_.table().state().begun) parts_.live.Resume(begun);
  parts_.locks.OnLeadershipGained();
  parts_.absent.OnLeadershipGained();
  parts_.catalog.OnLeadershipGained();
  parts_.operators.ResumeDrains();
  if (!std::exchange(tick_set_, true)) {
    node_.timers().Add(node_.now() + node_.limits().tick, [this] { OnTick(); });
  }
  tell_serving_(true);
  return Ok();
}

// Random for every group, even one recreated with the same options after losing all disks. Only
// this keeps it from answering for its predecessor (docs/internals/protocols.md 1.1, 14.9).
void LogFollower::DrawIncarnation() {
  drawing_ = true;
  GroupStart start = *node_.table().state().group;
  while (start.incarnation == 0) start.incarnation = node_.limits().draw();
  start.record_set = kInitialRecordSet;
  node_.Propose(start, [this] {
    if (!node_.leader() || node_.table().group()) return;
    LogWarning("group_start_refused", {{"term", node_.term()}});
    node_.timers().Add(node_.now() + kRefusedRetry, [this] {
      if (node_.leader() && drawing_ && !node_.table().group()) DrawIncarnation();
    });
  });
}

// Ticks are the group's clock for retention.
void LogFollower::OnTick() {
  if (node_.Ready()) {
    node_.Propose(node_.NextTick());
    parts_.groups.Raise();
  }
  node_.timers().Add(node_.now() + node_.limits().tick, [this] { OnTick(); });
}

void LogFollower::AnnounceLeadership() {
  for (auto& [id, link] : node_.agents().links()) {
    link.gathered.leadership = LeadershipNews{node_.term(), node_.Ready(), node_.next_seq()};
  }
}

Status LogFollower::Take(const LogGroup& event) {
  const bool changed = replica_.group.members != event.group.members;
  replica_.group = event.group;
  if (!changed) return Ok();
  for (auto& [id, link] : node_.agents().links()) link.gathered.members = node_.NodesToDial();
  return Ok();
}

Status LogFollower::Take(const SnapshotWanted&) {
  const DecisionTable::State& state = node_.table().state();
  if (state.archived_keys.size() == 0) {
    node_.log().SaveSnapshot(node_.applied_index(), node_.codec().EncodeState(state));
    return Ok();
  }
  // The copy shares the archive, whose encoding would stall all commits.
  node_.log().SaveLargeSnapshot(
      node_.applied_index(),
      [&codec = node_.codec(), copy = std::make_shared<DecisionTable::State>(state)] {
        return codec.EncodeState(*copy);
      });
  return Ok();
}

}  // namespace assent::coordinator
