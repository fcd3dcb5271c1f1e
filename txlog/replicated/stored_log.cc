#include "txlog/replicated/stored_log.h"

#include <algorithm>
#include <utility>

#include "txlog/replicated/members.h"
#include "txlog/storage/commit_mark.h"
#include "txlog/storage/files.h"
#include "txlog/storage/log_store.h"

namespace assent::txlog {
namespace {

Status RecoverInMemory(OverlayDisk& disk, const std::string& directory, Recovered* found) {
  const Result<NodeIdentity> identity = LogStore::ReadIdentity(disk, directory);
  if (!identity.ok()) return identity.status();
  LogStoreOptions options;
  options.directory = directory;
  options.cluster = identity->cluster;
  options.node_id = identity->node_id;
  BackgroundThread spares;  // Stays idle: nothing is appended.
  return LogStore::Open(
             disk, options, spares, [](const Status&) {}, found)
      .status();
}

std::string BytesOrNothing(Disk& disk, const std::string& path) {
  const auto file = disk.Open(path);
  if (!file.ok()) return "";
  auto bytes = (*file)->ReadAll();
  return bytes.ok() ? *std::move(bytes) : "";
}

// The newest intact snapshot, and the entries that continue it.
Status ReadIntactPrefix(Disk& disk, const std::string& directory, Recovered* found) {
  const auto names = disk.List(directory);
  if (!names.ok()) return names.status();
  found->snapshot.reset();
  found->entries.clear();
  CommitMark::Position last;
  for (const std::string& name : *names) {
    if (!ParseSnapshotName(name) && !ParseInstallName(name)) continue;
    auto snapshot = DecodeSnapshot(BytesOrNothing(disk, directory + "/" + name), name);
    if (!snapshot.ok() || snapshot->index < last.index) continue;
    last = {snapshot->index, snapshot->term};
    found->snapshot = *std::move(snapshot);
  }
  for (const std::string& name : *names) {
    if (!ParseSegmentName(name)) continue;
    const std::string bytes = BytesOrNothing(disk, directory + "/" + name);
    const SegmentScan scan = ScanSegment(bytes);
    Term previous = scan.header.previous_term;
    for (const SegmentScan::Found& record : scan.records) {
      if (record.index == last.index + 1 && previous == last.term) {
        found->entries.push_back(
            {record.index, record.term, record.type, std::string(record.payload)});
        last = {record.index, record.term};
      }
      previous = record.term;
    }
  }
  return Ok();
}

// Separates the members from the owner's state, and finds the last committed entry.
Status InterpretLog(CommitMark::Position mark, StoredLog* log) {
  raft::Config config;
  if (log->snapshot) {
    auto unpacked = UnpackSnapshot(std::move(log->snapshot->state));
    if (!unpacked.ok()) return unpacked.status();
    config = std::move(unpacked->config);
    log->snapshot->state = std::move(unpacked->state);
    log->committed = log->snapshot->index;
  }
  for (const Entry& entry : log->entries) {
    if (entry.type == EntryType::kConfig) {
      auto decoded = raft::DecodeConfig(entry.payload);
      if (!decoded.ok()) return decoded.status();
      config = *std::move(decoded);
    }
    // One leader wrote all entries of a term, and commits them in order. So the mark also counts
    // in a log that ends before it.
    const bool marked = entry.term == mark.term && entry.index <= mark.index;
    const bool sole_voter = config.voters() == 1 && config.IsVoter(log->node_id);
    if (marked || sole_voter) log->committed = entry.index;
  }
  log->members = ToMembers(config);
  return Ok();
}

}  // namespace

Result<StoredLog> ReadStoredLog(OverlayDisk& disk, const std::string& directory) {
  StoredLog log;
  Recovered found;
  Status status = RecoverInMemory(disk, directory, &found);
  if (status.code() == Code::kDataLoss) {
    log.damage = WithoutRemedy(status);
    status = ReadIntactPrefix(disk, directory, &found);
  }
  if (!status.ok()) return status;
  log.node_id = found.identity.node_id;
  log.snapshot = std::move(found.snapshot);
  log.entries = std::move(found.entries);
  log.torn_tail = found.torn_tail;
  status = InterpretLog(CommitMark(disk, directory).Read(), &log);
  disk.Release(directory);
  if (!status.ok()) return status;
  return log;
}

}  // namespace assent::txlog
