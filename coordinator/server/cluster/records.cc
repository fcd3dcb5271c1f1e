#include "coordinator/server/cluster/records.h"

#include <algorithm>
#include <string>
#include <utility>

namespace assent::coordinator {
namespace {

void FillRecord(const MoreGroups& from, v1::MoreGroups* to) {
  to->set_count(from.count);
  to->set_restored(from.restored);
  for (const MoreGroups::Member& member : from.members) {
    v1::FirstMember* one = to->add_members();
    one->set_id(member.id);
    one->set_peer_address(member.peer_address);
    one->set_address(member.address);
  }
}

void FillRecord(const GroupLayout& from, v1::GroupLayout* to) {
  to->set_number(from.number);
  to->set_count(from.count);
  to->set_open(from.open);
}

void FillRecord(const KeysMoved& from, v1::KeysMoved* to) {
  FillRecord(from.layout, to->mutable_layout());
  for (const std::string& key : from.in_use) to->add_in_use(key);
}

void FillRecord(const GroupNote& from, v1::GroupNote* to) {
  to->set_kind(static_cast<v1::GroupNote::Kind>(from.kind));
  for (const Gtrid& gtrid : from.gtrids) to->add_gtrids(ToString(gtrid));
  to->set_hold_term(from.hold.term);
  to->set_hold_number(from.hold.number);
  to->set_resource(from.resource);
  to->set_message(from.message);
  to->mutable_ages_us()->Add(from.ages_us.begin(), from.ages_us.end());
}

}  // namespace

void Write(const MoreGroups& record, v1::LogRecord* to) {
  FillRecord(record, to->mutable_more_groups());
}

void Write(const OpenGroups& record, v1::LogRecord* to) {
  to->mutable_open_groups()->set_count(record.count);
}

void Write(const KeysMoved& record, v1::LogRecord* to) {
  FillRecord(record, to->mutable_keys_moved());
}

void Write(const GroupNote& record, v1::LogRecord* to) {
  FillRecord(record, to->mutable_group_note());
}

void Write(const RecordSetRaised& record, v1::LogRecord* to) {
  to->mutable_record_set_raised()->set_record_set(record.record_set);
}

Result<MoreGroups> Read(const v1::MoreGroups& from) {
  if (from.count() < 2 || from.members().empty()) {
    return DataLoss(std::to_string(from.count()) + " groups with " +
                    std::to_string(from.members_size()) + " members");
  }
  MoreGroups groups{.count = from.count(), .members = {}, .restored = from.restored()};
  for (const v1::FirstMember& one : from.members()) {
    groups.members.push_back(
        {.id = one.id(), .peer_address = one.peer_address(), .address = one.address()});
  }
  return groups;
}

Result<GroupLayout> Read(const v1::GroupLayout& from) {
  if (from.open() == 0 || from.open() > from.count()) {
    return DataLoss(std::to_string(from.open()) + " open groups of " +
                    std::to_string(from.count()));
  }
  return GroupLayout{.number = from.number(), .count = from.count(), .open = from.open()};
}

Result<KeysMoved> Read(const v1::KeysMoved& from) {
  const Result<GroupLayout> layout = Read(from.layout());
  if (!layout.ok()) return layout.status();
  KeysMoved moved{.layout = *layout, .in_use = {from.in_use().begin(), from.in_use().end()}};
  if (!std::ranges::is_sorted(moved.in_use)) return DataLoss("idempotency keys out of order");
  return moved;
}

Result<GroupNote> Read(const v1::GroupNote& from) {
  if (!v1::GroupNote::Kind_IsValid(from.kind()) || from.kind() == v1::GroupNote::KIND_UNSPECIFIED) {
    return DataLoss("a note of kind " + std::to_string(from.kind()));
  }
  GroupNote note{.kind = static_cast<GroupNote::Kind>(from.kind()),
                 .hold = {.term = from.hold_term(), .number = from.hold_number()},
                 .resource = from.resource(),
                 .message = from.message(),
                 .ages_us = {from.ages_us().begin(), from.ages_us().end()}};
  if (note.kind == GroupNote::Kind::kAges && from.ages_us_size() != from.gtrids_size()) {
    return DataLoss("a note with " + std::to_string(from.ages_us_size()) + " ages of " +
                    std::to_string(from.gtrids_size()) + " transactions");
  }
  for (const std::string& text : from.gtrids()) {
    Result<Gtrid> gtrid = ParseGtrid(text);
    if (!gtrid.ok()) return DataLoss(gtrid.status().message());
    note.gtrids.push_back(*std::move(gtrid));
  }
  return note;
}

void WriteGroups(const DecisionTable::State& state, v1::TableSnapshot* to) {
  for (const MoreGroups& more : state.more_groups) FillRecord(more, to->add_more_groups());

  // With one group they are left out, so that older versions can read the snapshot.
  if (state.layout.number != 0) FillRecord(state.layout, to->mutable_layout());
  if (state.moved.layout.number != 0) FillRecord(state.moved, to->mutable_keys_moved());
}

Status ReadGroups(const v1::TableSnapshot& proto, DecisionTable::State* state) {
  for (const v1::MoreGroups& more : proto.more_groups()) {
    Result<MoreGroups> groups = Read(more);
    if (!groups.ok()) return groups.status();
    // Derive the layout as applying the record would, in case the snapshot has none.
    state->layout = {
        .number = state->layout.number + 1, .count = more.count(), .open = more.count()};
    state->more_groups.push_back(*std::move(groups));
  }
  if (proto.has_layout()) {
    const Result<GroupLayout> layout = Read(proto.layout());
    if (!layout.ok()) return layout.status();
    state->layout = *layout;
  }
  if (!proto.has_keys_moved()) return Ok();
  Result<KeysMoved> moved = Read(proto.keys_moved());
  if (!moved.ok()) return moved.status();
  state->moved = *std::move(moved);
  return Ok();
}

}  // namespace assent::coordinator
