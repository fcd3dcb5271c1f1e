#include "coordinator/core/decision_table.h"

#include <algorithm>
#include <utility>

#include "base/mutant.h"
#include "coordinator/core/scoped_key.h"

namespace assent::coordinator {

ApplyAnswer DecisionTable::Apply(Term term, const Record& record) {
  return std::visit([&](const auto& r) { return On(term, r); }, record);
}

ApplyAnswer DecisionTable::On(Term, const GroupStart& record) {
  if (state_.group) {
    GroupStart drawn = *state_.group;
    drawn.incarnation = record.incarnation;
    drawn.record_set = record.record_set;
    if (state_.group->incarnation != 0 || drawn != record) return ApplyAnswer::kForeign;
  }
  state_.group = record;
  return ApplyAnswer::kAccepted;
}

const std::optional<GroupStart>& DecisionTable::group() const {
  static const std::optional<GroupStart> kNone;
  return state_.group && state_.group->incarnation != 0 ? state_.group : kNone;
}

ApplyAnswer DecisionTable::CheckLoggable(Term term, const Gtrid& gtrid,
                                         const std::string& client_key) const {
  if (!IsOurs(gtrid)) return ApplyAnswer::kForeign;
  // Only the term that issued a gtrid may decide it, because a leader of a later term may already
  // have presumed it aborted. `term` is the term of the entry: an entry proposed in term 5 is valid
  // even if it commits in term 7.
  if (gtrid.epoch != term && !MutantOn(Mutant::kLiveKeptAcrossTerms)) {
    return ApplyAnswer::kWrongTerm;
  }
  const Position position = PositionOf(gtrid);
  if (state_.unfinished.contains(gtrid) || state_.ended.Has(position)) {
    return ApplyAnswer::kAlreadyDecided;
  }
  if (state_.ended.IsForgotten(position)) return ApplyAnswer::kForgotten;
  if (client_key.empty()) return ApplyAnswer::kAccepted;
  const bool taken = state_.keys.contains(client_key) || begun_keys_.contains(client_key) ||
                     state_.archived_keys.Contains(client_key);
  if (taken && !MutantOn(Mutant::kKeyTwice)) {
    return ApplyAnswer::kKeyConflict;
  }
  return ApplyAnswer::kAccepted;
}

bool DecisionTable::ArchivesKeys() const {
  return state_.group && state_.group->record_set >= MinimumRecordSet(LogFeature::kKeyArchive);
}

size_t DecisionTable::KeysMax() const {
  return ArchivesKeys() ? limits_.keys_max
                        : std::min(limits_.keys_max, limits_.unarchived_keys_max);
}

void DecisionTable::StoreKey(const std::string& client_key, const Gtrid& gtrid) {
  if (client_key.empty()) return;
  if (state_.keys.size() >= limits_.recent_keys_max && ArchivesKeys()) {
    state_.archived_keys.Add(std::exchange(state_.keys, {}));
    keys_by_age_.clear();
  }
  state_.keys.emplace(client_key, Key{.gtrid = gtrid, .tick = state_.ticks});
  keys_by_age_.emplace_back(state_.ticks, client_key);
}

ApplyAnswer DecisionTable::On(Term term, const Decision& record) {
  const Mode mode = record.branches.empty() ? Mode::kTwoPhase : record.branches.front().bqual.mode;
  if (mode == Mode::kQuorum || mode == Mode::kParallel) return Learn(record);
  const ApplyAnswer answer = CheckLoggable(term, record.gtrid, record.client_key);
  if (answer != ApplyAnswer::kAccepted) return answer;
  StoreKey(record.client_key, record.gtrid);
  state_.unfinished.emplace(record.gtrid, Unfinished{.decision = record});
  state_.histories.Add(record);
  state_.ended.NoteDecided(PositionOf(record.gtrid));
  return ApplyAnswer::kAccepted;
}

// ---- Three-phase commits ------------------------------------------------------------------------

ApplyAnswer DecisionTable::On(Term term, const QuorumBegin& record) {
  if (state_.begun.contains(record.gtrid)) return ApplyAnswer::kAlreadyDecided;
  const ApplyAnswer answer = CheckLoggable(term, record.gtrid, record.client_key);
  if (answer != ApplyAnswer::kAccepted) return answer;
  state_.begun.emplace(record.gtrid, Begun{.begin = record});
  if (!record.client_key.empty()) begun_keys_.emplace(record.client_key, record.gtrid);
  return ApplyAnswer::kAccepted;
}

// The log is the group's journal, and the group follows the same rules as any other voter.
quorum::Voter DecisionTable::GroupVoter(const Begun& begun) {
  quorum::Voter voter;
  voter.Bind();
  voter.Replay({.kind = quorum::Entry::Kind::kPromised, .proposal = {.ballot = begun.promised}});
  if (begun.accepted) {
    voter.Replay({.kind = quorum::Entry::Kind::kAccepted, .proposal = *begun.accepted});
  }
  return voter;
}

ApplyAnswer DecisionTable::On(Term, const QuorumAsked& record) {
  auto it = state_.begun.find(record.gtrid);
  if (it == state_.begun.end()) return ApplyAnswer::kNotFound;
  quorum::Voter voter = GroupVoter(it->second);
  voter.Take(record.request);
  it->second.promised = voter.promised();
  it->second.accepted = voter.accepted();
  return ApplyAnswer::kAccepted;
}

// A voter gives the same answer to a repeated request.
std::optional<quorum::Answer> DecisionTable::GroupAnswers(const QuorumAsked& asked) const {
  const Begun* begun = FindBegun(asked.gtrid);
  if (begun == nullptr) return std::nullopt;
  return GroupVoter(*begun).Take(asked.request).answer;
}

// The voters' decision is valid regardless of which leader logs it, and in which term.
ApplyAnswer DecisionTable::Learn(const Decision& record) {
  if (state_.begun.erase(record.gtrid) == 0) {
    // A duplicate record.
    return LoggedStateOf(record.gtrid) == LoggedState::kNoRecord ? ApplyAnswer::kNotFound
                                                                 : ApplyAnswer::kAlreadyDecided;
  }
  begun_keys_.erase(record.client_key);
  StoreKey(record.client_key, record.gtrid);
  state_.unfinished.emplace(record.gtrid, Unfinished{.decision = record});
  state_.histories.Add(record);
  state_.ended.NoteDecided(PositionOf(record.gtrid));
  return ApplyAnswer::kAccepted;
}

ApplyAnswer DecisionTable::On(Term, const AbortDecision& record) {
  auto it = state_.begun.find(record.gtrid);
  if (it == state_.begun.end()) return ApplyAnswer::kNotFound;
  if (std::exchange(it->second.aborted, true)) return ApplyAnswer::kAlreadyDecided;
  begun_keys_.erase(it->second.begin.client_key);
  if (it->second.begin.IsStage()) state_.begun.erase(it);  // Presumed abort applies again.
  return ApplyAnswer::kAccepted;
}

// ---- One-phase commits --------------------------------------------------------------------------

ApplyAnswer DecisionTable::On(Term term, const OnePhaseFrom& record) {
  return state_.one_phase.from.emplace(term, record.seq).second ? ApplyAnswer::kAccepted
                                                                : ApplyAnswer::kAlreadyDecided;
}

ApplyAnswer DecisionTable::On(Term, const OnePhaseEnds& record) {
  state_.one_phase.Add(record);
  if (const auto newest = record.Newest()) state_.ended.NoteDecided(*newest);
  return ApplyAnswer::kAccepted;
}

// ---- Operators ----------------------------------------------------------------------------------

ApplyAnswer DecisionTable::On(Term, const acts::Act& record) {
  return state_.acts.Add(record) ? ApplyAnswer::kAccepted : ApplyAnswer::kAlreadyDecided;
}

ApplyAnswer DecisionTable::On(Term, const RecordSetRaised& record) {
  if (!state_.group) return ApplyAnswer::kForeign;
  if (record.record_set <= state_.group->record_set) return ApplyAnswer::kAlreadyDecided;
  state_.group->record_set = record.record_set;
  return ApplyAnswer::kAccepted;
}

ApplyAnswer DecisionTable::On(Term, const CatalogChange& record) {
  state_.catalog.Apply(record);
  if (record.kind == CatalogChange::Kind::kRemove) state_.histories.Remove(record.resource.name);
  return ApplyAnswer::kAccepted;
}

ApplyAnswer DecisionTable::On(Term, const HistoryChange& record) {
  if (!state_.histories.Apply(record)) return ApplyAnswer::kAlreadyDecided;
  if (record.kind == HistoryChange::Kind::kGeneration) {
    state_.catalog.Pin(record.resource, record.generation.identity);
  }
  return ApplyAnswer::kAccepted;
}

ApplyAnswer DecisionTable::On(Term, const AgentDrained& record) {
  state_.maintenance.Apply(record);
  return ApplyAnswer::kAccepted;
}

ApplyAnswer DecisionTable::On(Term, const BackupTaken& record) {
  state_.maintenance.last_backup_ms = record.at_ms;
  return ApplyAnswer::kAccepted;
}

ApplyAnswer DecisionTable::On(Term, const access::PolicyRecord& record) {
  if (record.version <= state_.policy.version) return ApplyAnswer::kAlreadyDecided;
  state_.policy = record;
  return ApplyAnswer::kAccepted;
}

// ---- Locks --------------------------------------------------------------------------------------

ApplyAnswer DecisionTable::On(Term, const LockChanges& record) {
  for (const LockChange& change : record.changes) state_.locks.Apply(change);
  return ApplyAnswer::kAccepted;
}

void DecisionTable::ReleaseLocksOf(const Gtrid& gtrid) {
  state_.locks.Apply({.kind = LockChange::Kind::kLeaseEnded, .owner = {.transaction = gtrid}});
}

// ---- Multiple groups ----------------------------------------------------------------------------

ApplyAnswer DecisionTable::On(Term, const MoreGroups& record) {
  if (!group() || group()->group != 0) return ApplyAnswer::kForeign;
  if (record.count <= groups()) return ApplyAnswer::kAlreadyDecided;
  state_.more_groups.push_back(record);
  state_.layout = {.number = state_.layout.number + 1, .count = record.count, .open = record.count};
  return ApplyAnswer::kAccepted;
}

ApplyAnswer DecisionTable::On(Term, const OpenGroups& record) {
  if (record.count == 0 || record.count > groups()) return ApplyAnswer::kNotFound;
  if (record.count == state_.layout.open) return ApplyAnswer::kAlreadyDecided;
  ++state_.layout.number;
  state_.layout.open = record.count;
  return ApplyAnswer::kAccepted;
}

ApplyAnswer DecisionTable::On(Term, const KeysMoved& record) {
  if (record.layout.number < state_.moved.layout.number) return ApplyAnswer::kAlreadyDecided;
  state_.moved = record;
  return ApplyAnswer::kAccepted;
}

// ---- END, heuristic outcomes and retention ------------------------------------------------------

// Model: End.
ApplyAnswer DecisionTable::On(Term, const End& record) {
  ApplyAnswer answer = ApplyAnswer::kNotFound;
  for (const Gtrid& gtrid : record.gtrids) {
    // An aborted transaction can be dropped: no record means aborted.
    if (auto begun = state_.begun.find(gtrid); begun != state_.begun.end()) {
      if (!begun->second.aborted) continue;
      state_.begun.erase(begun);
      ReleaseLocksOf(gtrid);
      answer = ApplyAnswer::kAccepted;
      continue;
    }
    auto it = state_.unfinished.find(gtrid);
    // A heuristic outcome is kept until an operator forgets it, regardless of END.
    if (it == state_.unfinished.end() || !it->second.heuristics.empty()) continue;
    Finish(it);
    answer = ApplyAnswer::kAccepted;
  }
  return answer;
}

ApplyAnswer DecisionTable::On(Term, const Heuristic& record) {
  const Gtrid& gtrid = record.gid.gtrid;
  if (!IsOfOurGroup(gtrid)) return ApplyAnswer::kForeign;
  auto it = state_.unfinished.find(gtrid);
  const bool listed = it != state_.unfinished.end() && ListsCommit(record.gid);
  // Every outcome that contradicts a decision is recorded, whether that decision is logged,
  // presumed, or too old to be known.
  auto& known = listed ? it->second.heuristics : state_.strays[gtrid];
  if (std::any_of(known.begin(), known.end(),
                  [&](const Heuristic& h) { return h.gid == record.gid; })) {
    return ApplyAnswer::kAlreadyDecided;
  }
  known.push_back(record);
  if (record.end == BranchEnd::kHeuristicRollback) state_.histories.NoteHeuristic(record.gid);
  return ApplyAnswer::kAccepted;
}

ApplyAnswer DecisionTable::On(Term, const ForgetHeuristic& record) {
  const bool strayed = state_.strays.erase(record.gtrid) > 0;
  auto it = state_.unfinished.find(record.gtrid);
  if (it == state_.unfinished.end() || it->second.heuristics.empty()) {
    return strayed ? ApplyAnswer::kAccepted : ApplyAnswer::kNotFound;
  }
  Finish(it);
  return ApplyAnswer::kAccepted;
}

// Model: Expire.
ApplyAnswer DecisionTable::On(Term, const Tick& record) {
  const uint64_t outcomes = record.outcome_retention.value_or(limits_.outcome_retention_ticks);
  const uint64_t keys = record.key_retention.value_or(limits_.key_retention_ticks);
  ++state_.ticks;
  state_.ended.Tick(state_.ticks, outcomes);
  if (state_.ended.watermark) state_.one_phase.ForgetBefore(*state_.ended.watermark);
  if (state_.ticks > keys) state_.archived_keys.ExpireBefore(state_.ticks - keys);
  for (auto& [incarnation, ended] : state_.older) ended.Tick(state_.ticks, outcomes);
  std::erase_if(state_.older, [](const auto& one) { return one.second.AllExpired(); });
  while (!keys_by_age_.empty() && keys_by_age_.front().first + keys < state_.ticks) {
    state_.keys.erase(keys_by_age_.front().second);
    keys_by_age_.pop_front();
  }
  return ApplyAnswer::kAccepted;
}

DecisionTable::LoggedState DecisionTable::LoggedStateOf(const Gtrid& gtrid) const {
  if (state_.unfinished.contains(gtrid)) return LoggedState::kUnfinished;
  if (const Begun* begun = FindBegun(gtrid)) {
    return begun->aborted ? LoggedState::kNoRecord : LoggedState::kBegun;
  }
  if (!IsOfOurGroup(gtrid)) return LoggedState::kNoRecord;
  const Position position = PositionOf(gtrid);
  const EndedTransactions* ended = EndedOf(gtrid);
  if (ended != nullptr && ended->Has(position)) return LoggedState::kEnded;
  return IsOurs(gtrid) && !ended->IsForgotten(position) ? LoggedState::kNoRecord
                                                        : LoggedState::kForgotten;
}

const DecisionTable::Unfinished* DecisionTable::Find(const Gtrid& gtrid) const {
  auto it = state_.unfinished.find(gtrid);
  return it == state_.unfinished.end() ? nullptr : &it->second;
}

const DecisionTable::Begun* DecisionTable::FindBegun(const Gtrid& gtrid) const {
  auto it = state_.begun.find(gtrid);
  return it == state_.begun.end() ? nullptr : &it->second;
}

bool DecisionTable::ListsCommit(const Gid& gid) const {
  if (const Unfinished* entry = Find(gid.gtrid)) {
    return std::any_of(entry->decision.branches.begin(), entry->decision.branches.end(),
                       [&](const DecidedBranch& b) {
                         if (MutantOn(Mutant::kAnyAttemptCommits)) {
                           return b.bqual.branch == gid.bqual.branch;
                         }
                         return b.bqual == gid.bqual;
                       });
  }
  const EndedTransactions* ended = EndedOf(gid.gtrid);
  return ended != nullptr && ended->Has(PositionOf(gid.gtrid)) &&
         gid.bqual.attempt == ended->WinnerOf(PositionOf(gid.gtrid), gid.bqual.branch);
}

std::optional<uint64_t> DecisionTable::TicksSince(const Gtrid& gtrid) const {
  const EndedTransactions* ended = EndedOf(gtrid);
  if (ended == nullptr) return std::nullopt;
  const std::optional<uint64_t> by = ended->DecidedBy(PositionOf(gtrid));
  if (!by) return std::nullopt;
  return state_.ticks - *by;
}

std::string DecisionTable::EvidenceOf(const Gid& gid) const {
  if (const Unfinished* entry = Find(gid.gtrid)) {
    for (const DecidedBranch& branch : entry->decision.branches) {
      if (branch.bqual == gid.bqual) return branch.evidence;
    }
  }
  return {};
}

const std::vector<Heuristic>* DecisionTable::FindStrays(const Gtrid& gtrid) const {
  auto it = state_.strays.find(gtrid);
  return it == state_.strays.end() ? nullptr : &it->second;
}

const DecisionTable::Key* DecisionTable::FindKey(const std::string& client_key) const {
  auto it = state_.keys.find(client_key);
  return it == state_.keys.end() ? nullptr : &it->second;
}

std::optional<Gtrid> DecisionTable::CommittedWith(const std::string& client_key,
                                                  const std::string& service) const {
  if (const Key* recent = FindRepeated(state_.keys, client_key, service)) return recent->gtrid;
  return state_.archived_keys.Repeated(client_key, service);
}

void DecisionTable::Restore(State state) {
  state_ = std::move(state);
  if (MutantOn(Mutant::kSnapshotForgetsEnded)) state_.ended.bits.clear();
  begun_keys_.clear();
  for (const auto& [gtrid, begun] : state_.begun) {
    const std::string& key = begun.begin.client_key;
    if (!begun.aborted && !key.empty()) begun_keys_.emplace(key, gtrid);
  }
  keys_by_age_.clear();
  for (const auto& [name, key] : state_.keys) keys_by_age_.emplace_back(key.tick, name);
  std::sort(keys_by_age_.begin(), keys_by_age_.end());
}

bool DecisionTable::IsOfOurGroup(const Gtrid& gtrid) const {
  return state_.group && gtrid.cluster == state_.group->cluster &&
         gtrid.group == state_.group->group;
}

bool DecisionTable::IsOurs(const Gtrid& gtrid) const {
  return IsOfOurGroup(gtrid) && gtrid.incarnation == state_.group->incarnation;
}

const EndedTransactions* DecisionTable::EndedOf(const Gtrid& gtrid) const {
  if (!IsOfOurGroup(gtrid)) return nullptr;
  if (IsOurs(gtrid)) return &state_.ended;
  auto it = state_.older.find(gtrid.incarnation);
  return it == state_.older.end() ? nullptr : &it->second;
}

void DecisionTable::Finish(std::map<Gtrid, Unfinished>::iterator it) {
  const Decision& decision = it->second.decision;
  ReleaseLocksOf(decision.gtrid);
  if (IsOurs(decision.gtrid)) {
    state_.ended.Add(decision);
  } else if (auto older = state_.older.find(decision.gtrid.incarnation);
             older != state_.older.end()) {
    older->second.Add(decision);
  }
  state_.unfinished.erase(it);
}

}  // namespace assent::coordinator
