// The batches of several groups of a node, made durable by one forced write.
#include <algorithm>
#include <iterator>
#include <utility>

#include "base/failpoint.h"
#include "txlog/replicated/engine.h"

namespace assent::txlog {
namespace {

// A larger batch is worth a forced write of its own, rather than being written twice.
constexpr uint64_t kSharedBatchBytesMax = 64 << 10;

}  // namespace

bool ReplicatedEngine::CanShareWrites(const SharedWrites& shared) const {
  if (dead_.load() || writes_.empty() || !shared.Covers(options_.directory)) return false;
  Index next = store_->last_index() + 1;
  uint64_t bytes = 0;
  for (const Write& write : writes_) {
    const auto* more = std::get_if<raft::WriteEntries>(&write);
    if (more == nullptr || more->truncate || more->entries.front().index != next) return false;
    next += more->entries.size();
    for (const raft::Entry& entry : more->entries) bytes += RecordBytes(entry.bytes());
  }
  return bytes <= std::min(kSharedBatchBytesMax, store_->RoomInSegment());
}

std::optional<uint64_t> ReplicatedEngine::WriteUnforced() {
  const uint64_t first = std::get<raft::WriteEntries>(writes_.front()).write;
  const uint64_t last = std::get<raft::WriteEntries>(writes_.back()).write;
  std::vector<Entry> entries;
  for (Write& write : std::exchange(writes_, {})) {
    for (raft::Entry& entry : std::get<raft::WriteEntries>(write).entries) {
      entries.push_back(ToStored(entry));
    }
  }
  const Status s = store_->Write(entries);
  if (s.ok()) return last;
  if (s.code() == Code::kResourceExhausted) {
    OutOfRoom(first, s.message());
  } else {
    Die(s);
  }
  return std::nullopt;
}

void ReplicatedEngine::ForceTogether(std::span<ReplicatedEngine* const> engines,
                                     SharedWrites& shared) {
  std::vector<ReplicatedEngine*> able;
  std::ranges::copy_if(engines, std::back_inserter(able),
                       [&](const ReplicatedEngine* one) { return one->CanShareWrites(shared); });
  if (able.size() < 2) return;
  for (ReplicatedEngine* engine : able) engine->links_.SendQueued();
  std::vector<std::pair<ReplicatedEngine*, uint64_t>> written;
  std::vector<LogStore*> stores;
  // Steps of transactions, not of an election.
  const bool records = std::ranges::any_of(able, [](const ReplicatedEngine* one) {
    return std::get<raft::WriteEntries>(one->writes_.back()).entries.back().type ==
           raft::EntryType::kRecord;
  });
  if (records) ASSENT_FAILPOINT("coord.append.before");
  for (ReplicatedEngine* engine : able) {
    const std::optional<uint64_t> write = engine->WriteUnforced();
    if (!write) continue;
    written.emplace_back(engine, *write);
    stores.push_back(engine->store_.get());
  }
  if (records) ASSENT_FAILPOINT("coord.append.after");
  if (records) ASSENT_FAILPOINT("coord.fsync.before");
  const Status forced = LogStore::ForceTogether(stores, shared);
  if (records && forced.ok()) ASSENT_FAILPOINT("coord.fsync.after");
  // First those of all groups, so that they leave together.
  for (const auto& [engine, write] : written) {
    if (forced.ok()) engine->SendHeld(write);
  }
  for (const auto& [engine, write] : written) {
    if (forced.ok()) {
      engine->WritesForced(write);
      engine->HadRoom();
    } else {
      engine->Die(forced);
    }
  }
}

}  // namespace assent::txlog
