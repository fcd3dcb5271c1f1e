#include "coordinator/server/records/record_proto.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/acts/wire.h"
#include "coordinator/server/cluster/records.h"

namespace assent::coordinator {
namespace {

void Fill(const GroupStart& from, v1::GroupStart* to) {
  to->set_cluster(from.cluster);
  to->set_cluster_uuid(from.cluster_uuid);
  to->set_group(from.group);
  to->set_incarnation(from.incarnation);
  to->set_record_set(from.record_set);
}

void Fill(const Decision& from, v1::DecideCommit* to) {
  to->set_gtrid(ToString(from.gtrid));
  to->set_client_key(from.client_key);
  for (const DecidedBranch& branch : from.branches) {
    v1::DecidedBranch* one = to->add_branches();
    one->set_bqual(ToString(branch.bqual));
    one->set_evidence(branch.evidence);
    one->set_agent_id(branch.agent);
  }
  for (uint32_t branch : from.voided_readers) to->add_voided_readers(branch);
  to->set_at_ms(from.at_ms);
  to->set_label(from.label);
}

void Fill(const Heuristic& from, v1::Heuristic* to) {
  to->set_gtrid(ToString(from.gid.gtrid));
  to->set_bqual(ToString(from.gid.bqual));
  to->set_state(static_cast<uint32_t>(from.end));
  to->set_detail(from.detail);
}

void Fill(const QuorumBegin& from, v1::QuorumBegin* to) {
  to->set_at_ms(from.at_ms);
  to->set_gtrid(ToString(from.gtrid));
  to->set_client_key(from.client_key);
  to->set_label(from.label);
  for (const QuorumVoter& voter : from.voters) {
    v1::QuorumVoter* one = to->add_voters();
    one->set_bqual(ToString(voter.bqual));
    one->set_agent_id(voter.agent);
    one->set_agent_incarnation(voter.incarnation);
  }
}

void Fill(const QuorumAsked& from, v1::QuorumAsked* to) {
  to->set_gtrid(ToString(from.gtrid));
  const auto* accept = std::get_if<quorum::Accept>(&from.request);
  const quorum::Ballot& ballot =
      accept != nullptr ? accept->proposal.ballot : std::get<quorum::Elect>(from.request).ballot;
  to->set_round(ballot.round);
  to->set_proposer(ballot.proposer);
  to->set_promise(accept == nullptr);
  to->set_commit(accept != nullptr && accept->proposal.value == quorum::Value::kCommit);
}

Result<GroupStart> Read(const v1::GroupStart& from) {
  if (!IsClusterName(from.cluster())) return DataLoss("cluster '" + from.cluster() + "'");
  return GroupStart{.cluster = from.cluster(),
                    .cluster_uuid = from.cluster_uuid(),
                    .group = from.group(),
                    .incarnation = from.incarnation(),
                    .record_set = from.record_set()};
}

Tick Read(const v1::Tick& from) {
  Tick tick;
  if (from.has_outcome_retention()) tick.outcome_retention = from.outcome_retention();
  if (from.has_key_retention()) tick.key_retention = from.key_retention();
  return tick;
}

Result<Decision> Read(const v1::DecideCommit& from) {
  Result<Gtrid> gtrid = ParseGtrid(from.gtrid());
  if (!gtrid.ok()) return DataLoss(gtrid.status().message());
  Decision decision{.gtrid = std::move(*gtrid), .client_key = from.client_key()};
  for (const v1::DecidedBranch& branch : from.branches()) {
    Result<Bqual> bqual = ParseBqual(branch.bqual());
    if (!bqual.ok()) return DataLoss(bqual.status().message());
    decision.branches.push_back({std::move(*bqual), branch.evidence(), branch.agent_id()});
  }
  decision.voided_readers.assign(from.voided_readers().begin(), from.voided_readers().end());
  decision.label = from.label();
  decision.at_ms = from.at_ms();
  return decision;
}

Result<End> Read(const v1::End& from) {
  End end;
  for (const std::string& text : from.gtrids()) {
    Result<Gtrid> gtrid = ParseGtrid(text);
    if (!gtrid.ok()) return DataLoss(gtrid.status().message());
    end.gtrids.push_back(std::move(*gtrid));
  }
  return end;
}

Result<Heuristic> Read(const v1::Heuristic& from) {
  Result<Gtrid> gtrid = ParseGtrid(from.gtrid());
  if (!gtrid.ok()) return DataLoss(gtrid.status().message());
  Result<Bqual> bqual = ParseBqual(from.bqual());
  if (!bqual.ok()) return DataLoss(bqual.status().message());
  const BranchEnd end = static_cast<BranchEnd>(from.state());
  if (end != BranchEnd::kHeuristicRollback && end != BranchEnd::kHeuristicCommit &&
      end != BranchEnd::kHazard) {
    return DataLoss("heuristic state " + std::to_string(from.state()));
  }
  return Heuristic{
      .gid = {std::move(*gtrid), std::move(*bqual)}, .end = end, .detail = from.detail()};
}

Result<ForgetHeuristic> Read(const v1::ForgetHeuristic& from) {
  Result<Gtrid> gtrid = ParseGtrid(from.gtrid());
  if (!gtrid.ok()) return DataLoss(gtrid.status().message());
  return ForgetHeuristic{std::move(*gtrid)};
}

Result<QuorumBegin> Read(const v1::QuorumBegin& from) {
  Result<Gtrid> gtrid = ParseGtrid(from.gtrid());
  if (!gtrid.ok()) return DataLoss(gtrid.status().message());
  QuorumBegin begin{.gtrid = std::move(*gtrid),
                    .voters = {},
                    .client_key = from.client_key(),
                    .label = from.label(),
                    .at_ms = from.at_ms()};
  for (const v1::QuorumVoter& voter : from.voters()) {
    Result<Bqual> bqual = ParseBqual(voter.bqual());
    if (!bqual.ok()) return DataLoss(bqual.status().message());
    begin.voters.push_back({std::move(*bqual), voter.agent_id(), voter.agent_incarnation()});
  }
  return begin;
}

Result<QuorumAsked> Read(const v1::QuorumAsked& from) {
  Result<Gtrid> gtrid = ParseGtrid(from.gtrid());
  if (!gtrid.ok()) return DataLoss(gtrid.status().message());
  const quorum::Ballot ballot{.round = from.round(), .proposer = from.proposer()};
  if (from.promise()) return QuorumAsked{std::move(*gtrid), quorum::Elect{ballot}};
  const auto value = from.commit() ? quorum::Value::kCommit : quorum::Value::kAbort;
  return QuorumAsked{std::move(*gtrid), quorum::Accept{{ballot, value}}};
}

Result<AbortDecision> Read(const v1::DecideAbort& from) {
  Result<Gtrid> gtrid = ParseGtrid(from.gtrid());
  if (!gtrid.ok()) return DataLoss(gtrid.status().message());
  return AbortDecision{std::move(*gtrid)};
}

Status ReadActs(const v1::TableSnapshot& from, OperatorActs* to) {
  for (const v1::OperatorAct& one : from.acts()) {
    Result<acts::Act> act = acts::Read(one);
    if (!act.ok()) return act.status();
    to->kept.push_back(*std::move(act));
  }
  to->before = from.acts_before();
  for (const v1::OperatorAct& one : from.pauses()) {
    Result<acts::Act> act = acts::Read(one);
    if (!act.ok()) return act.status();
    std::string resource = act->subject;
    to->paused.emplace(std::move(resource), *std::move(act));
  }
  if (from.resolutions().empty()) {
    for (const acts::Act& act : to->kept) to->NoteResolution(act);
  }
  for (const v1::Resolution& one : from.resolutions()) {
    to->resolved[one.gtrid()].push_back({.number = one.act(), .commit = one.commit()});
  }
  return Ok();
}

template <typename T>
Result<Record> AsRecord(Result<T> read) {
  if (!read.ok()) return read.status();
  return Record{std::move(*read)};
}

// A TableSnapshot and an OlderIncarnation have the same fields for this.
template <typename Proto>
void Fill(const EndedTransactions& from, Proto* to) {
  if (from.watermark) {
    to->set_watermark_epoch(from.watermark->epoch);
    to->set_watermark_seq(from.watermark->seq);
  }
  if (from.newest) {
    to->set_newest_epoch(from.newest->epoch);
    to->set_newest_seq(from.newest->seq);
  }
  for (const auto& [epoch, words] : from.bits) {
    v1::EndedEpoch* one = to->add_ended();
    one->set_epoch(epoch);
    for (const auto& [index, bits] : words) {
      v1::EndedWord* word = one->add_words();
      word->set_index(index);
      word->set_bits(bits);
    }
  }
  for (const auto& [position, branches] : from.attempts) {
    for (const auto& [branch, attempt] : branches) {
      v1::EndedAttempt* one = to->add_attempts();
      one->set_epoch(position.epoch);
      one->set_seq(position.seq);
      one->set_branch(branch);
      one->set_attempt(attempt);
    }
  }
  for (const auto& [tick, position] : from.marks) {
    v1::RetentionMark* mark = to->add_marks();
    mark->set_tick(tick);
    mark->set_epoch(position.epoch);
    mark->set_seq(position.seq);
  }
}

template <typename Proto>
EndedTransactions ReadEnded(const Proto& from) {
  EndedTransactions to;
  // Terms begin at 1, so epoch 0 stands for none.
  if (from.watermark_epoch() != 0) {
    to.watermark = Position{from.watermark_epoch(), from.watermark_seq()};
  }
  if (from.newest_epoch() != 0) to.newest = Position{from.newest_epoch(), from.newest_seq()};
  for (const v1::EndedEpoch& epoch : from.ended()) {
    for (const v1::EndedWord& word : epoch.words()) {
      to.bits[epoch.epoch()][word.index()] = word.bits();
    }
  }
  for (const v1::EndedAttempt& one : from.attempts()) {
    to.attempts[{one.epoch(), one.seq()}][one.branch()] = one.attempt();
  }
  for (const v1::RetentionMark& mark : from.marks()) {
    to.marks[mark.tick()] = {mark.epoch(), mark.seq()};
  }
  return to;
}

Status ReadUnfinished(const v1::TableSnapshot& from, DecisionTable::State* to) {
  for (const v1::UnfinishedCommit& one : from.unfinished()) {
    Result<Decision> decision = Read(one.decision());
    if (!decision.ok()) return decision.status();
    DecisionTable::Unfinished entry{.decision = std::move(*decision)};
    for (const v1::Heuristic& report : one.heuristics()) {
      Result<Heuristic> heuristic = Read(report);
      if (!heuristic.ok()) return heuristic.status();
      entry.heuristics.push_back(std::move(*heuristic));
    }
    Gtrid gtrid = entry.decision.gtrid;
    to->unfinished.emplace(std::move(gtrid), std::move(entry));
  }
  return Ok();
}

Status ReadBegun(const v1::TableSnapshot& from, DecisionTable::State* to) {
  for (const v1::BegunCommit& one : from.begun()) {
    Result<QuorumBegin> begin = Read(one.begin());
    if (!begin.ok()) return begin.status();
    DecisionTable::Begun begun{
        .begin = std::move(*begin),
        .promised = {.round = one.promised_round(), .proposer = one.promised_proposer()},
        .aborted = one.aborted()};
    if (one.has_accepted()) {
      Result<QuorumAsked> accepted = Read(one.accepted());
      if (!accepted.ok()) return accepted.status();
      const auto* accept = std::get_if<quorum::Accept>(&accepted->request);
      if (accept == nullptr) return DataLoss("a promise in place of what the group has accepted");
      begun.accepted = accept->proposal;
    }
    Gtrid gtrid = begun.begin.gtrid;
    to->begun.emplace(std::move(gtrid), std::move(begun));
  }
  return Ok();
}

Status ReadKeys(const v1::TableSnapshot& from, DecisionTable::State* to) {
  for (const v1::KeptKey& key : from.keys()) {
    Result<Gtrid> gtrid = ParseGtrid(key.gtrid());
    if (!gtrid.ok()) return DataLoss(gtrid.status().message());
    to->keys.emplace(key.client_key(),
                     DecisionTable::Key{.gtrid = std::move(*gtrid), .tick = key.tick()});
  }
  return Ok();
}

// ---- Locks ----

void Fill(const LockChange& from, v1::LockChange* to) {
  to->set_step(static_cast<v1::LockStep>(1 + static_cast<int>(from.kind)));
  to->set_name(from.name);
  to->set_client(from.owner.client);
  to->set_number(from.owner.number);
  if (from.owner.client == 0) to->set_gtrid(ToString(from.owner.transaction));
  to->set_shared(from.shared);
  to->set_label(from.label);
}

Result<LockChange> Read(const v1::LockChange& from) {
  if (!v1::LockStep_IsValid(from.step()) || from.step() == v1::LOCK_STEP_UNSPECIFIED) {
    return DataLoss("step " + std::to_string(from.step()) + " of a lock");
  }
  LockChange change{.kind = static_cast<LockChange::Kind>(static_cast<int>(from.step()) - 1),
                    .name = from.name(),
                    .owner = {.client = from.client(), .number = from.number()},
                    .shared = from.shared(),
                    .label = from.label()};
  if (from.client() != 0) return change;
  Result<Gtrid> gtrid = ParseGtrid(from.gtrid());
  if (!gtrid.ok()) return DataLoss(gtrid.status().message());
  change.owner.transaction = *std::move(gtrid);
  return change;
}

Result<LockChanges> Read(const v1::LockChanges& from) {
  LockChanges record;
  for (const v1::LockChange& one : from.changes()) {
    Result<LockChange> change = Read(one);
    if (!change.ok()) return change.status();
    record.changes.push_back(*std::move(change));
  }
  return record;
}

Status ReadLocks(const v1::TableSnapshot& from, DecisionTable::State* to) {
  std::map<std::string, NamedLocks::Holders> all;
  for (const v1::GrantedLock& held : from.locks()) {
    Result<LockChange> grant = Read(held.grant());
    if (!grant.ok()) return grant.status();
    all[grant->name].push_back({.owner = std::move(grant->owner),
                                .token = held.token(),
                                .shared = grant->shared,
                                .label = std::move(grant->label)});
  }
  to->locks = NamedLocks(std::move(all), from.last_lock_token());
  return Ok();
}

Status ReadGroups(const v1::TableSnapshot& proto, DecisionTable::State* state) {
  for (const v1::MoreGroups& more : proto.more_groups()) {
    Result<MoreGroups> groups = group_proto::Read(more);
    if (!groups.ok()) return groups.status();
    // As its record makes it, for a snapshot that names no layout.
    state->layout = {
        .number = state->layout.number + 1, .count = more.count(), .open = more.count()};
    state->more_groups.push_back(*std::move(groups));
  }
  if (proto.has_layout()) {
    const Result<GroupLayout> layout = group_proto::Read(proto.layout());
    if (!layout.ok()) return layout.status();
    state->layout = *layout;
  }
  if (!proto.has_keys_moved()) return Ok();
  Result<KeysMoved> moved = group_proto::Read(proto.keys_moved());
  if (!moved.ok()) return moved.status();
  state->moved = *std::move(moved);
  return Ok();
}

}  // namespace

v1::LogRecord ToProto(const GroupStart& record) {
  v1::LogRecord proto;
  Fill(record, proto.mutable_group_start());
  return proto;
}

v1::LogRecord ToProto(const Decision& record) {
  v1::LogRecord proto;
  Fill(record, proto.mutable_decide_commit());
  return proto;
}

v1::LogRecord ToProto(const End& record) {
  v1::LogRecord proto;
  v1::End* end = proto.mutable_end();
  for (const Gtrid& gtrid : record.gtrids) end->add_gtrids(ToString(gtrid));
  return proto;
}

v1::LogRecord ToProto(const Heuristic& record) {
  v1::LogRecord proto;
  Fill(record, proto.mutable_heuristic());
  return proto;
}

v1::LogRecord ToProto(const ForgetHeuristic& record) {
  v1::LogRecord proto;
  proto.mutable_forget_heuristic()->set_gtrid(ToString(record.gtrid));
  return proto;
}

v1::LogRecord ToProto(const Tick& record) {
  v1::LogRecord proto;
  v1::Tick* tick = proto.mutable_tick();
  if (record.outcome_retention) tick->set_outcome_retention(*record.outcome_retention);
  if (record.key_retention) tick->set_key_retention(*record.key_retention);
  return proto;
}

v1::LogRecord ToProto(const QuorumBegin& record) {
  v1::LogRecord proto;
  Fill(record, proto.mutable_quorum_begin());
  return proto;
}

v1::LogRecord ToProto(const QuorumAsked& record) {
  v1::LogRecord proto;
  Fill(record, proto.mutable_quorum_asked());
  return proto;
}

v1::LogRecord ToProto(const AbortDecision& record) {
  v1::LogRecord proto;
  proto.mutable_decide_abort()->set_gtrid(ToString(record.gtrid));
  return proto;
}

v1::LogRecord ToProto(const acts::Act& record) {
  v1::LogRecord proto;
  acts::Fill(record, proto.mutable_operator_act());
  return proto;
}

v1::LogRecord ToProto(const LockChanges& record) {
  v1::LogRecord proto;
  v1::LockChanges* changes = proto.mutable_lock_changes();
  for (const LockChange& change : record.changes) Fill(change, changes->add_changes());
  return proto;
}

v1::LogRecord ToProto(const MoreGroups& record) {
  v1::LogRecord proto;
  group_proto::Fill(record, proto.mutable_more_groups());
  return proto;
}

v1::LogRecord ToProto(const OpenGroups& record) {
  v1::LogRecord proto;
  proto.mutable_open_groups()->set_count(record.count);
  return proto;
}

v1::LogRecord ToProto(const KeysMoved& record) {
  v1::LogRecord proto;
  group_proto::Fill(record, proto.mutable_keys_moved());
  return proto;
}

v1::LogRecord ToProto(const GroupNote& record) {
  v1::LogRecord proto;
  group_proto::Fill(record, proto.mutable_group_note());
  return proto;
}

Result<Record> FromProto(const v1::LogRecord& proto) {
  switch (proto.kind_case()) {
    case v1::LogRecord::kGroupStart:
      return AsRecord(Read(proto.group_start()));
    case v1::LogRecord::kDecideCommit:
      return AsRecord(Read(proto.decide_commit()));
    case v1::LogRecord::kEnd:
      return AsRecord(Read(proto.end()));
    case v1::LogRecord::kHeuristic:
      return AsRecord(Read(proto.heuristic()));
    case v1::LogRecord::kForgetHeuristic:
      return AsRecord(Read(proto.forget_heuristic()));
    case v1::LogRecord::kTick:
      return Record{Read(proto.tick())};
    case v1::LogRecord::kQuorumBegin:
      return AsRecord(Read(proto.quorum_begin()));
    case v1::LogRecord::kQuorumAsked:
      return AsRecord(Read(proto.quorum_asked()));
    case v1::LogRecord::kDecideAbort:
      return AsRecord(Read(proto.decide_abort()));
    case v1::LogRecord::kOperatorAct:
      return AsRecord(acts::Read(proto.operator_act()));
    case v1::LogRecord::kLockChanges:
      return AsRecord(Read(proto.lock_changes()));
    case v1::LogRecord::kMoreGroups:
      return AsRecord(group_proto::Read(proto.more_groups()));
    case v1::LogRecord::kOpenGroups:
      return Record{OpenGroups{.count = proto.open_groups().count()}};
    case v1::LogRecord::kKeysMoved:
      return AsRecord(group_proto::Read(proto.keys_moved()));
    case v1::LogRecord::kGroupNote:
      return AsRecord(group_proto::Read(proto.group_note()));
    case v1::LogRecord::kRecordSetRaised:
      return Record{RecordSetRaised{proto.record_set_raised().record_set()}};
    case v1::LogRecord::kCatalogChange:
      return AsRecord(FromProto(proto.catalog_change()));
    case v1::LogRecord::kAgentDrained:
      return Record{
          AgentDrained{proto.agent_drained().incarnation(), proto.agent_drained().keep_ms()}};
    case v1::LogRecord::kBackupTaken:
      return Record{BackupTaken{proto.backup_taken().at_ms()}};
    case v1::LogRecord::KIND_NOT_SET:
      break;
  }
  return DataLoss("no kind");
}

v1::TableSnapshot ToProto(const DecisionTable::State& state) {
  v1::TableSnapshot proto;
  if (state.group) Fill(*state.group, proto.mutable_group());
  proto.set_ticks(state.ticks);
  for (const auto& [gtrid, entry] : state.unfinished) {
    v1::UnfinishedCommit* one = proto.add_unfinished();
    Fill(entry.decision, one->mutable_decision());
    for (const Heuristic& report : entry.heuristics) Fill(report, one->add_heuristics());
  }
  for (const auto& [gtrid, begun] : state.begun) {
    v1::BegunCommit* one = proto.add_begun();
    Fill(begun.begin, one->mutable_begin());
    one->set_promised_round(begun.promised.round);
    one->set_promised_proposer(begun.promised.proposer);
    if (begun.accepted) {
      Fill(QuorumAsked{gtrid, quorum::Accept{*begun.accepted}}, one->mutable_accepted());
    }
    one->set_aborted(begun.aborted);
  }
  for (const auto& [gtrid, reports] : state.strays) {
    for (const Heuristic& report : reports) Fill(report, proto.add_strays());
  }
  Fill(state.ended, &proto);
  for (const auto& [incarnation, ended] : state.older) {
    v1::OlderIncarnation* one = proto.add_older();
    one->set_incarnation(incarnation);
    Fill(ended, one);
  }
  for (const auto& [name, key] : state.keys) {
    v1::KeptKey* one = proto.add_keys();
    one->set_client_key(name);
    one->set_gtrid(ToString(key.gtrid));
    one->set_tick(key.tick);
  }
  for (const acts::Act& act : state.acts.kept) acts::Fill(act, proto.add_acts());
  proto.set_acts_before(state.acts.before);
  for (const auto& [resource, act] : state.acts.paused) acts::Fill(act, proto.add_pauses());
  for (const auto& [gtrid, resolutions] : state.acts.resolved) {
    for (const OperatorActs::Resolution& resolution : resolutions) {
      v1::Resolution* one = proto.add_resolutions();
      one->set_gtrid(gtrid);
      one->set_act(resolution.number);
      one->set_commit(resolution.commit);
    }
  }
  for (const auto& [name, holders] : state.locks.all()) {
    for (const NamedLocks::Holder& holder : holders) {
      v1::GrantedLock* held = proto.add_locks();
      Fill({.name = name, .owner = holder.owner, .shared = holder.shared, .label = holder.label},
           held->mutable_grant());
      held->set_token(holder.token);
    }
  }
  proto.set_last_lock_token(state.locks.last_token());
  for (const MoreGroups& more : state.more_groups) group_proto::Fill(more, proto.add_more_groups());
  WriteCatalog(state, &proto);
  // With one group they are left out, so that older versions can read the snapshot.
  if (state.layout.number != 0) group_proto::Fill(state.layout, proto.mutable_layout());
  if (state.moved.layout.number != 0) group_proto::Fill(state.moved, proto.mutable_keys_moved());
  return proto;
}

Result<DecisionTable::State> FromProto(const v1::TableSnapshot& proto) {
  DecisionTable::State state;
  if (proto.has_group()) {
    Result<GroupStart> group = Read(proto.group());
    if (!group.ok()) return group.status();
    state.group = std::move(*group);
  }
  state.ticks = proto.ticks();
  state.ended = ReadEnded(proto);
  for (const v1::OlderIncarnation& one : proto.older()) {
    state.older[one.incarnation()] = ReadEnded(one);
  }
  if (Status read = ReadUnfinished(proto, &state); !read.ok()) return read;
  if (Status read = ReadBegun(proto, &state); !read.ok()) return read;
  for (const v1::Heuristic& report : proto.strays()) {
    Result<Heuristic> stray = Read(report);
    if (!stray.ok()) return stray.status();
    state.strays[stray->gid.gtrid].push_back(*stray);
  }
  if (Status read = ReadKeys(proto, &state); !read.ok()) return read;
  if (Status read = ReadActs(proto, &state.acts); !read.ok()) return read;
  if (Status read = ReadLocks(proto, &state); !read.ok()) return read;
  if (Status read = ReadGroups(proto, &state); !read.ok()) return read;
  ReadCatalog(proto, &state);
  return state;
}

}  // namespace assent::coordinator
