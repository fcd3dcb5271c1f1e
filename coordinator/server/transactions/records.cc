#include "coordinator/server/transactions/records.h"

#include <string>
#include <utility>

namespace assent::coordinator {
namespace {

void FillRecord(const Decision& from, v1::DecideCommit* to) {
  to->set_gtrid(ToString(from.gtrid));
  to->set_client_key(from.client_key);
  for (const DecidedBranch& branch : from.branches) {
    v1::DecidedBranch* one = to->add_branches();
    one->set_bqual(ToString(branch.bqual));
    one->set_evidence(branch.evidence);
    one->set_agent_id(branch.agent);
    one->set_stamp(ToString(branch.stamp));
  }
  for (uint32_t branch : from.voided_readers) to->add_voided_readers(branch);
  to->set_at_ms(from.at_ms);
  to->set_label(from.label);
}

void FillRecord(const Heuristic& from, v1::Heuristic* to) {
  to->set_gtrid(ToString(from.gid.gtrid));
  to->set_bqual(ToString(from.gid.bqual));
  to->set_state(static_cast<uint32_t>(from.end));
  to->set_detail(from.detail);
}

void FillRecord(const QuorumBegin& from, v1::QuorumBegin* to) {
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

void FillRecord(const QuorumAsked& from, v1::QuorumAsked* to) {
  to->set_gtrid(ToString(from.gtrid));
  const auto* accept = std::get_if<quorum::Accept>(&from.request);
  const quorum::Ballot& ballot =
      accept != nullptr ? accept->proposal.ballot : std::get<quorum::Elect>(from.request).ballot;
  to->set_round(ballot.round);
  to->set_proposer(ballot.proposer);
  to->set_promise(accept == nullptr);
  to->set_commit(accept != nullptr && accept->proposal.value == quorum::Value::kCommit);
}

// A TableSnapshot and an OlderIncarnation have the same fields for this.
template <typename Proto>
void FillRecord(const EndedTransactions& from, Proto* to) {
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
      if (accept == nullptr) return DataLoss("a promise in place of the accepted proposal");
      begun.accepted = accept->proposal;
    }
    Gtrid gtrid = begun.begin.gtrid;
    to->begun.emplace(std::move(gtrid), std::move(begun));
  }
  return Ok();
}

void WriteArchivedKeys(const KeyArchive& archive, v1::TableSnapshot* to) {
  to->set_key_segments_first_tick(archive.first_tick());
  for (const auto& segment : archive.segments()) {
    v1::KeySegment* stored = to->add_key_segments();
    stored->mutable_entries()->assign(reinterpret_cast<const char*>(segment->entries().data()),
                                      std::span(segment->entries()).size_bytes());
    for (const KeySegment::Origin& origin : segment->origins()) {
      v1::KeptKey* one = stored->add_origins();
      one->set_client_key(origin.scope);
      one->set_gtrid(ToString(origin.gtrid));
      one->set_tick(origin.tick);
    }
  }
}

Status ReadArchivedKeys(const v1::TableSnapshot& from, KeyArchive* to) {
  KeyArchive::Segments segments;
  for (const v1::KeySegment& stored : from.key_segments()) {
    std::vector<KeySegment::Origin> origins;
    for (const v1::KeptKey& one : stored.origins()) {
      Result<Gtrid> gtrid = ParseGtrid(one.gtrid());
      if (!gtrid.ok()) return DataLoss(gtrid.status().message());
      origins.push_back({one.tick(), *std::move(gtrid), one.client_key()});
    }
    const std::string& bytes = stored.entries();
    if (bytes.size() % sizeof(KeySegment::Entry) != 0) return DataLoss("a truncated key segment");
    std::vector<KeySegment::Entry> entries(bytes.size() / sizeof(KeySegment::Entry));
    bytes.copy(reinterpret_cast<char*>(entries.data()), bytes.size());
    segments.push_back(KeySegment::Make(std::move(origins), std::move(entries)));
    if (segments.back() == nullptr) return DataLoss("an inconsistent key segment");
  }
  *to = KeyArchive(std::move(segments), from.key_segments_first_tick());
  return Ok();
}

Status ReadKeys(const v1::TableSnapshot& from, DecisionTable::State* to) {
  for (const v1::KeptKey& key : from.keys()) {
    Result<Gtrid> gtrid = ParseGtrid(key.gtrid());
    if (!gtrid.ok()) return DataLoss(gtrid.status().message());
    to->keys.emplace(key.client_key(),
                     DecisionTable::Key{.gtrid = std::move(*gtrid), .tick = key.tick()});
  }
  return ReadArchivedKeys(from, &to->archived_keys);
}

}  // namespace

void Write(const Decision& record, v1::LogRecord* to) {
  FillRecord(record, to->mutable_decide_commit());
}

void Write(const End& record, v1::LogRecord* to) {
  v1::End* end = to->mutable_end();
  for (const Gtrid& gtrid : record.gtrids) end->add_gtrids(ToString(gtrid));
}

void Write(const Heuristic& record, v1::LogRecord* to) {
  FillRecord(record, to->mutable_heuristic());
}

void Write(const ForgetHeuristic& record, v1::LogRecord* to) {
  to->mutable_forget_heuristic()->set_gtrid(ToString(record.gtrid));
}

void Write(const QuorumBegin& record, v1::LogRecord* to) {
  FillRecord(record, to->mutable_quorum_begin());
}

void Write(const QuorumAsked& record, v1::LogRecord* to) {
  FillRecord(record, to->mutable_quorum_asked());
}

void Write(const AbortDecision& record, v1::LogRecord* to) {
  to->mutable_decide_abort()->set_gtrid(ToString(record.gtrid));
}

Result<Decision> Read(const v1::DecideCommit& from) {
  Result<Gtrid> gtrid = ParseGtrid(from.gtrid());
  if (!gtrid.ok()) return DataLoss(gtrid.status().message());
  Decision decision{.gtrid = std::move(*gtrid), .client_key = from.client_key()};
  for (const v1::DecidedBranch& branch : from.branches()) {
    Result<Bqual> bqual = ParseBqual(branch.bqual());
    if (!bqual.ok()) return DataLoss(bqual.status().message());
    decision.branches.push_back({std::move(*bqual), branch.evidence(), branch.agent_id(),
                                 history::ParseStamp(branch.stamp())});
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

void WriteTransactions(const DecisionTable::State& state, v1::TableSnapshot* to) {
  for (const auto& [gtrid, entry] : state.unfinished) {
    v1::UnfinishedCommit* one = to->add_unfinished();
    FillRecord(entry.decision, one->mutable_decision());
    for (const Heuristic& report : entry.heuristics) FillRecord(report, one->add_heuristics());
  }
  for (const auto& [gtrid, begun] : state.begun) {
    v1::BegunCommit* one = to->add_begun();
    FillRecord(begun.begin, one->mutable_begin());
    one->set_promised_round(begun.promised.round);
    one->set_promised_proposer(begun.promised.proposer);
    if (begun.accepted) {
      FillRecord(QuorumAsked{gtrid, quorum::Accept{*begun.accepted}}, one->mutable_accepted());
    }
    one->set_aborted(begun.aborted);
  }
  for (const auto& [gtrid, reports] : state.strays) {
    for (const Heuristic& report : reports) FillRecord(report, to->add_strays());
  }
  FillRecord(state.ended, to);
  for (const auto& [incarnation, ended] : state.older) {
    v1::OlderIncarnation* one = to->add_older();
    one->set_incarnation(incarnation);
    FillRecord(ended, one);
  }
  WriteArchivedKeys(state.archived_keys, to);
  for (const auto& [name, key] : state.keys) {
    v1::KeptKey* one = to->add_keys();
    one->set_client_key(name);
    one->set_gtrid(ToString(key.gtrid));
    one->set_tick(key.tick);
  }
}

Status ReadTransactions(const v1::TableSnapshot& proto, DecisionTable::State* state) {
  state->ended = ReadEnded(proto);
  for (const v1::OlderIncarnation& one : proto.older()) {
    state->older[one.incarnation()] = ReadEnded(one);
  }
  if (Status read = ReadUnfinished(proto, state); !read.ok()) return read;
  if (Status read = ReadBegun(proto, state); !read.ok()) return read;
  for (const v1::Heuristic& report : proto.strays()) {
    Result<Heuristic> stray = Read(report);
    if (!stray.ok()) return stray.status();
    state->strays[stray->gid.gtrid].push_back(*stray);
  }
  return ReadKeys(proto, state);
}

}  // namespace assent::coordinator
