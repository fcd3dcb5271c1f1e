#include "coordinator/offline/stopped_node.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "coordinator/server/further_logs.h"
#include "coordinator/server/records/record_codec.h"
#include "txlog/replicated/stored_log.h"

namespace assent::coordinator {
namespace {

Result<StoredGroup> ReadStoredGroup(txlog::OverlayDisk& disk, const std::string& directory) {
  const auto log = txlog::ReadStoredLog(disk, directory);
  if (!log.ok()) return log.status();
  StoredGroup group;
  group.node_id = log->node_id;
  group.members = log->members;
  group.torn_tail = log->torn_tail;
  group.damage = log->damage;
  const auto undecodable = [&](const Status& why) {
    return FailedPrecondition(directory + ", entry " + std::to_string(group.last_index) + ": " +
                              why.message());
  };
  DecisionTable::State snapshot;
  if (log->snapshot) {
    group.last_index = group.snapshot_index = log->snapshot->index;
    group.last_term = log->snapshot->term;
    auto state = RecordCodec().DecodeState(log->snapshot->state);
    if (!state.ok()) return undecodable(state.status());
    snapshot = *std::move(state);
  }
  std::vector<LoggedRecord> records;
  for (const txlog::Entry& entry : log->entries) {
    group.last_index = entry.index;
    group.last_term = entry.term;
    if (entry.type != txlog::EntryType::kRecord) continue;
    auto record = RecordCodec().Decode(entry.payload);
    if (!record.ok()) return undecodable(record.status());
    records.push_back({entry.index, entry.term, *std::move(record)});
  }
  group.proven = ProveState(std::move(snapshot), records, log->committed);
  return group;
}

Result<StoredGroup> ReadGroupZero(txlog::OverlayDisk& disk, const std::string& directory) {
  auto group = ReadStoredGroup(disk, directory);
  if (group.status().code() == Code::kNotFound) {
    return NotFound(
        directory +
        " is not a coordinator's data directory: specify the data_dir from its configuration. With "
        "engine = \"etcd\" the log is in etcd (docs/operations/engines.md)");
  }
  if (!group.ok()) return group;
  const auto& start = group->proven.state.group;
  if (!start || start->incarnation == 0) {
    return FailedPrecondition(
        directory + " holds no usable state: " +
        (group->damage.empty() ? "the node never received any from a leader" : group->damage) +
        ". Use another node's directory, or restore a backup");
  }
  if (start->group != 0) {
    return InvalidArgument(directory + " holds only group " + std::to_string(start->group) +
                           ": specify the node's data_dir, which contains it");
  }
  return group;
}

bool GroupWasCreated(const std::string& data_dir, uint32_t number) {
  const std::string directory = FurtherRaftLogs::DirectoryOf(data_dir, number);
  std::error_code error;
  return std::filesystem::exists(directory, error) ||
         std::filesystem::exists(directory + ".made", error);
}

// A group that the node has not received is empty. After a restore its outcomes are unknown.
Result<StoredGroup> ReadFurtherGroup(txlog::OverlayDisk& disk, const std::string& data_dir,
                                     const GroupStart& expected) {
  const std::string directory = FurtherRaftLogs::DirectoryOf(data_dir, expected.group);
  auto group = ReadStoredGroup(disk, directory);
  if (group.status().code() == Code::kNotFound) {
    group = StoredGroup{};
    if (GroupWasCreated(data_dir, expected.group)) group->damage = directory + " is missing";
  }
  if (!group.ok()) return group;
  auto& start = group->proven.state.group;
  if (!start) start = expected;
  if (start->cluster_uuid != expected.cluster_uuid || start->group != expected.group ||
      start->incarnation != expected.incarnation) {
    return FailedPrecondition(directory + " belongs to another cluster, group or incarnation " +
                              "than " + data_dir + ": use the whole directory of one node");
  }
  return group;
}

}  // namespace

std::string StoppedNode::Damage() const {
  for (const StoredGroup& group : groups) {
    if (!group.damage.empty()) return group.damage;
  }
  return "";
}

Result<StoppedNode> ReadStoppedNode(const std::string& directory) {
  txlog::OverlayDisk disk;
  const auto lock = disk.Lock(directory);
  if (!lock.ok()) return lock.status();
  auto first = ReadGroupZero(disk, directory);
  if (!first.ok()) return first.status();

  // A damaged log may end before the record that added a group.
  DecisionTable table({});
  table.Restore(std::move(first->proven.state));
  uint32_t count = table.groups();
  while (GroupWasCreated(directory, count)) ++count;
  table.Apply(first->last_term, MoreGroups{.count = count, .members = {}});
  first->proven.state = table.state();

  StoppedNode node{.directory = directory, .groups = {}};
  node.groups.push_back(*std::move(first));
  for (GroupStart start = *table.group(); ++start.group < count;) {
    auto group = ReadFurtherGroup(disk, directory, start);
    if (!group.ok()) return group.status();
    node.groups.push_back(*std::move(group));
  }
  return node;
}

}  // namespace assent::coordinator
