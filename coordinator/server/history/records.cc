#include "coordinator/server/history/records.h"

#include "link/history_wire.h"

namespace assent::coordinator {
namespace {

void WriteMark(const LoggedMark& from, v1::HistoryMark* to) {
  link::Fill(from.row, to);
  to->set_stored(from.stored);
  to->set_position(from.position);
}

LoggedMark ReadMark(const v1::HistoryMark& from) {
  return {link::FromProto(from), from.stored(), from.position()};
}

void WriteGeneration(const Generation& from, v1::HistoryGeneration* to) {
  to->set_number(from.number);
  to->set_identity(from.identity);
  to->set_server(from.server);
  to->set_run(from.run);
  to->set_since_epoch(from.since.epoch);
  to->set_since_seq(from.since.seq);
  to->set_unbroken_epoch(from.unbroken.epoch);
  to->set_unbroken_seq(from.unbroken.seq);
  to->set_positions_count(from.positions_count);
}

Generation ReadGeneration(const v1::HistoryGeneration& from) {
  return {.number = from.number(),
          .identity = from.identity(),
          .server = from.server(),
          .run = from.run(),
          .since = {from.since_epoch(), from.since_seq()},
          .unbroken = {from.unbroken_epoch(), from.unbroken_seq()},
          .positions_count = from.positions_count()};
}

void WriteLoss(const Loss& from, v1::HistoryLoss* to) {
  to->set_proven(from.proven);
  to->set_cause(from.cause);
  to->set_version(from.version);
  for (const auto& [gtrid, kind] : from.suspects) {
    v1::HistoryLoss::Suspect* one = to->add_suspects();
    one->set_gtrid(ToString(gtrid));
    one->set_kind(static_cast<uint32_t>(kind));
  }
  for (const GtridRange& range : from.ranges) {
    v1::HistoryLoss::Range* one = to->add_ranges();
    one->set_end(ToString(range.end));
    one->set_first_epoch(range.first.epoch);
    one->set_first_seq(range.first.seq);
  }
}

Status ReadLoss(const v1::HistoryLoss& from, Loss* to) {
  *to = {.proven = from.proven(), .cause = from.cause(), .version = from.version()};
  for (const v1::HistoryLoss::Suspect& one : from.suspects()) {
    const Result<Gtrid> gtrid = ParseGtrid(one.gtrid());
    if (!gtrid.ok()) return DataLoss(gtrid.status().message());
    if (one.kind() == 0 || one.kind() > static_cast<uint32_t>(Torn::kLost)) {
      return DataLoss("a torn transaction of kind " + std::to_string(one.kind()));
    }
    to->suspects.emplace(*gtrid, static_cast<Torn>(one.kind()));
  }
  for (const v1::HistoryLoss::Range& one : from.ranges()) {
    const Result<Gtrid> end = ParseGtrid(one.end());
    if (!end.ok()) return DataLoss(end.status().message());
    to->ranges.push_back({*end, *end});
    to->ranges.back().first.epoch = one.first_epoch();
    to->ranges.back().first.seq = one.first_seq();
  }
  return Ok();
}

}  // namespace

void Write(const HistoryChange& record, v1::LogRecord* to) {
  v1::HistoryChange* change = to->mutable_history_change();
  change->set_kind(static_cast<v1::HistoryChange::Kind>(record.kind));
  change->set_resource(record.resource);
  WriteGeneration(record.generation, change->mutable_generation());
  WriteMark(record.mark, change->mutable_mark());
  change->set_checked(record.checked);
  change->set_covers_unlisted(record.covers_unlisted);
  change->set_rival(record.rival);
  WriteLoss(record.loss, change->mutable_loss());
}

Result<HistoryChange> Read(const v1::HistoryChange& proto) {
  if (!v1::HistoryChange::Kind_IsValid(proto.kind()) ||
      proto.kind() == v1::HistoryChange::KIND_UNSPECIFIED) {
    return DataLoss("a history change of kind " + std::to_string(proto.kind()));
  }
  HistoryChange change{.kind = static_cast<HistoryChange::Kind>(proto.kind()),
                       .resource = proto.resource(),
                       .generation = ReadGeneration(proto.generation()),
                       .mark = ReadMark(proto.mark()),
                       .checked = proto.checked(),
                       .covers_unlisted = proto.covers_unlisted(),
                       .rival = proto.rival()};
  if (Status read = ReadLoss(proto.loss(), &change.loss); !read.ok()) return read;
  return change;
}

void WriteHistories(const Histories& histories, v1::TableSnapshot* proto) {
  for (const auto& [resource, from] : histories.of) {
    v1::ResourceHistory* to = proto->add_histories();
    to->set_resource(resource);
    WriteGeneration(from.generation, to->mutable_generation());
    WriteMark(from.mark, to->mutable_mark());
    WriteMark(from.previous, to->mutable_previous());
    to->set_stored(from.stored);
    to->set_unlisted(from.unlisted);
    to->set_fence(from.fence);
    to->set_rival(from.rival);
    to->set_branches(from.branches);
    to->set_checked(from.checked);
    for (const RecentBranch& branch : from.recent) {
      v1::ResourceHistory::Branch* one = to->add_recent();
      one->set_gid(ToString(branch.gid));
      one->set_evidence(branch.evidence);
      one->set_stamp(ToString(branch.stamp));
    }
  }
  for (const auto& [resource, loss] : histories.losses) {
    v1::HistoryLoss* to = proto->add_losses();
    to->set_resource(resource);
    WriteLoss(loss, to);
  }
}

Status ReadHistories(const v1::TableSnapshot& proto, DecisionTable::State* state) {
  for (const v1::ResourceHistory& from : proto.histories()) {
    if (static_cast<uint64_t>(from.recent_size()) > from.branches()) {
      return DataLoss("a history with more recent branches than branches");
    }
    ResourceHistory& to =
        state->histories.of[from.resource()] = {.generation = ReadGeneration(from.generation()),
                                                .mark = ReadMark(from.mark()),
                                                .previous = ReadMark(from.previous()),
                                                .stored = from.stored(),
                                                .unlisted = from.unlisted(),
                                                .fence = from.fence(),
                                                .rival = from.rival(),
                                                .branches = from.branches(),
                                                .checked = from.checked()};
    for (const v1::ResourceHistory::Branch& one : from.recent()) {
      const Result<Gid> gid = ParseGid(one.gid());
      if (!gid.ok()) return DataLoss(gid.status().message());
      to.recent.push_back({*gid, one.evidence(), history::ParseStamp(one.stamp())});
    }
    to.FindLastLate();
    state->catalog.Pin(from.resource(), to.generation.identity);
  }
  for (const v1::HistoryLoss& from : proto.losses()) {
    if (Status read = ReadLoss(from, &state->histories.losses[from.resource()]); !read.ok())
      return read;
  }
  return Ok();
}

}  // namespace assent::coordinator
