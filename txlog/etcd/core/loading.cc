// The loading phase reads the group's state at a single revision: identity, term and leader, the
// snapshot if it covers unapplied entries, and the log. The watch then starts after that revision.
#include <algorithm>
#include <utility>

#include "base/crc32c.h"
#include "base/mutant.h"
#include "txlog/etcd/core/member.h"
#include "txlog/etcd/core/trouble.h"

namespace assent::txlog::etcd {
namespace {

// The page size limit doubles after this many consecutive successful pages. It must exceed two: if
// only one batch fits in a page, the first page of a load holds a batch that is already applied.
constexpr uint64_t kPagesPerLimitIncrease = 8;

// An apparent data loss that a stale read could explain must be confirmed by this many reads
// through etcd's log, and must persist for a lease period.
constexpr int kLossConfirmations = 3;

// Whether the response may have been too large for the connection or for the timeout.
bool MayBeTooLong(const Outcome& outcome) {
  const auto* no = std::get_if<NotDone>(&outcome);
  return no == nullptr || no->why == NotDone::Why::kTooLarge;
}

}  // namespace

void Member::StartLoad(bool after_failure) {
  phase_ = Phase::kLoading;
  requests_.clear();
  campaign_ = removal_ = 0;
  load_under_way_ = false;
  if (after_failure) Failed(load_retry_);
  ++watch_;  // Ignore further events of the previous watch.
  Do(StopWatch{});
}

void Member::SendLoad() {
  load_under_way_ = true;
  load_ = Load{.known = revision_};
  std::vector<Operation> reads = {Range{layout_.identity()}, Range{layout_.term()},
                                  Range{layout_.leader()}, Range{layout_.snapshot()}};
  // etcd accepts deletes, even no-op ones, when it is out of space.
  Send({Kind::kLoadHead}, doubt_ ? ReadThroughLog(std::move(reads), Delete{layout_.leader()})
                                 : Txn{.then = std::move(reads)});
}

void Member::LoadAnswered(Kind kind, Outcome& outcome) {
  auto* done = std::get_if<Done>(&outcome);
  if (done == nullptr) {
    // The revision may also have been compacted meanwhile. Restart at the current revision.
    Tell(HealthProblemOf("cannot read the log from etcd", outcome));
    if (kind == Kind::kLoadLog && MayBeTooLong(outcome)) PageTooLong();
    return StartLoad(true);
  }
  if (kind == Kind::kLoadHead) return HeadRead(*done);
  return kind == Kind::kLoadChunk ? ChunkRead(*done) : LogRead(*done);
}

// Returns why the group's data appears lost or replaced; empty if this member can continue.
std::string Member::DescribeDataLoss(const Done& head) const {
  if (head.ranges[0].empty() || head.ranges[1].empty()) {
    return "there is no group under " + options_.prefix +
           " in etcd: it was never bootstrapped, or was removed";
  }
  // Neither the name nor the revision suffices alone: a restored group keeps its name, and a
  // reinitialized etcd reuses the same revisions.
  const KeyValue& identity = head.ranges[0][0];
  if (!identity_.empty() && identity.value != identity_) {
    return "prefix " + options_.prefix + " in etcd contains group '" +
           identity.value.substr(0, 100) + "' instead of '" + identity_ +
           "': restart this process to serve the new group";
  }
  if (identity_made_ != 0 && identity.mod_revision != identity_made_) {
    return "the group was replaced under " + options_.prefix +
           " in etcd, possibly by a restore: restart this process";
  }
  if (head.revision < load_.known) {
    return "the etcd revision decreased from " + std::to_string(load_.known) + " to " +
           std::to_string(head.revision) +
           ": etcd was restored from an older copy or reinitialized, and may have lost decisions. "
           "Restore an assentctl backup under an empty prefix";
  }
  return "";
}

void Member::HaltIfConfirmed(std::string why, const Done& head) {
  if (!doubt_) doubt_ = SuspectedLoss{.since = now_};
  if (doubt_->times++ >= kLossConfirmations && now_ - doubt_->since >= options_.lease) {
    const std::vector<KeyValue>& identity = head.ranges[0];
    const bool same_group = !identity.empty() && identity[0].value == identity_ &&
                            identity[0].mod_revision == identity_made_;
    return Break(std::move(why), same_group ? identity_made_ : 0);
  }
  Tell({"reading etcd again to confirm: " + why, {}});
  StartLoad(true);
}

void Member::HeadRead(Done& done) {
  if (done.ranges.size() != 4) return Break("unexpected response from etcd to a read");
  for (const auto& range : done.ranges) {
    if (range.size() > 1) return Break("unexpected response from etcd to a read");
  }
  if (std::string lost = DescribeDataLoss(done); !lost.empty())
    return HaltIfConfirmed(std::move(lost), done);
  doubt_.reset();
  const KeyValue& identity = done.ranges[0][0];
  identity_ = identity.value;
  identity_made_ = identity.mod_revision;
  const KeyValue& term = done.ranges[1][0];
  const std::optional<Term> number = ParseTerm(term.value);
  if (!number) return Break(term.key + " in etcd is not a valid number");
  term_ = std::max(term_, *number);
  term_changed_ = term.mod_revision;
  if (!done.ranges[2].empty()) {
    const KeyValue& leader = done.ranges[2][0];
    std::optional<LeaderValue> value = ParseLeader(leader.value);
    if (!value) return Break(leader.key + " in etcd is not a valid leader record");
    load_.leader = {leader.create_revision, std::move(*value)};
  }
  load_.revision = done.revision;
  if (!done.ranges[3].empty()) {
    const KeyValue& snapshot = done.ranges[3][0];
    std::optional<SnapshotValue> value = ParseSnapshot(snapshot.value);
    if (!value) return Break(snapshot.key + " in etcd is not a valid snapshot record");
    load_.snapshot = std::move(*value);
    load_.snapshot_changed = snapshot.mod_revision;
  }
  if (!load_.snapshot || load_.snapshot->index <= applied_.index) return SendLoadLog();
  if (pieces_.of != load_.snapshot) pieces_ = {.of = load_.snapshot};
  SendLoadChunk();
}

void Member::SendLoadChunk() {
  Range chunk{.key = layout_.Chunk(pieces_.of->name, pieces_.count), .revision = load_.revision};
  Send({Kind::kLoadChunk}, {.then = {std::move(chunk)}});
}

void Member::ChunkRead(Done& done) {
  const SnapshotValue& snapshot = *pieces_.of;
  const std::string damaged = "snapshot " + snapshot.name + " under " + options_.prefix +
                              " in etcd is damaged or incomplete";
  if (done.ranges.size() != 1 || done.ranges[0].size() != 1) return Break(damaged);
  pieces_.state += done.ranges[0][0].value;
  if (++pieces_.count < snapshot.chunks) return SendLoadChunk();
  if (pieces_.state.size() != snapshot.bytes || Crc32c(pieces_.state) != snapshot.crc) {
    return Break(damaged);
  }
  slots_.clear();
  applied_ = {snapshot.index, snapshot.term, snapshot.slot - 1};
  load_.joined = true;  // The snapshot replaces the applied entries, so skip their check.
  Do(Restore{snapshot.index, snapshot.term, std::move(pieces_.state)});
  pieces_ = {};
  SendLoadLog();
}

void Member::SendLoadLog() {
  // Skip the check if no batch is applied, or if the snapshot's last batch has been applied only
  // through the snapshot.
  if (applied_.slot == 0 || (load_.snapshot && applied_.slot < load_.snapshot->slot)) {
    load_.joined = true;
  }
  Range page{.key = layout_.Log(applied_.slot + (load_.joined ? 1 : 0)),
             .end = layout_.log_end(),
             .limit = page_.keys,
             .revision = load_.revision};
  Send({Kind::kLoadLog}, {.then = {std::move(page)}});
}

void Member::LogRead(Done& done) {
  if (done.ranges.size() != 1) return Break("unexpected response from etcd to a read");
  std::vector<Applied> entries;
  uint64_t bytes = 0;
  const bool joins = !std::exchange(load_.joined, true);
  if (joins && !Joins(done.ranges[0])) {
    return Break(
        "entry " + std::to_string(applied_.index) + " was applied here, but " +
            layout_.Log(applied_.slot) +
            " in etcd does not contain it: another client deleted or replaced the key, or etcd was "
            "restored from an older copy. The group is damaged: restore it from a backup",
        identity_made_);
  }
  for (const KeyValue& one : done.ranges[0]) {
    if (joins && &one == &done.ranges[0].front()) continue;
    bytes += one.value.size();
    const std::optional<Slot> slot = layout_.SlotOf(one.key);
    if (slot && Take(*slot, one.value, &entries)) continue;
    return Break(one.key + " in etcd is damaged, or does not follow entry " +
                 std::to_string(applied_.index) + " of slot " + std::to_string(applied_.slot));
  }
  if (!entries.empty()) Do(Apply{std::move(entries)});
  const bool more = done.ranges[0].size() == static_cast<size_t>(page_.keys);
  if (!more) return Loaded();
  PageRead(bytes);
  SendLoadLog();
}

// Adjusts the page size so that a response holds about page_bytes, whatever the size of the
// batches.
void Member::PageRead(uint64_t bytes) {
  if (++page_.in_order % kPagesPerLimitIncrease == 0) {
    page_.keys_max = std::min(page_.keys_max * 2, Page::kKeysMax);
  }
  page_.keys = bytes > options_.page_bytes ? page_.keys / 2 : page_.keys * 2;
  page_.keys = std::clamp<int64_t>(page_.keys, 1, page_.keys_max);
}

// Applied entries are kept and the next load resumes after them, so loading terminates if each
// attempt reads at least one new key.
void Member::PageTooLong() {
  page_.keys = page_.keys_max = std::max<int64_t>(page_.keys / 2, 1);
  page_.in_order = 0;
}

void Member::Loaded() {
  if (load_.snapshot) {
    if (applied_.slot < load_.snapshot->slot) {
      return Break("the batch of " + layout_.snapshot() + " is missing in etcd");
    }
    NoteSnapshot(*load_.snapshot, load_.snapshot_changed);
  }
  phase_ = Phase::kFollowing;
  load_under_way_ = false;
  load_retry_ = {};
  campaigns_behind_ = 0;
  // Without another leader, the problem that ended this process's leadership stays reported until
  // the next leader is elected.
  if (load_.leader && load_.leader->value.owner != options_.owner) Tell({});
  leader_known_at_ = load_.revision;
  UpdateLeader(std::move(load_.leader));
  Do(StartWatch{++watch_, layout_.group_begin(), layout_.group_end(), load_.revision + 1});
}

bool Member::Take(Slot slot, std::string_view bytes, std::vector<Applied>* entries) {
  const bool next = slot == applied_.slot + 1 || MutantOn(Mutant::kEtcdWatchGapIgnored);
  std::optional<Batch> batch = next ? DecodeBatch(bytes) : std::nullopt;
  if (!batch || batch->term < applied_.term) return false;
  // Only the first batch after a snapshot may hold entries that are already applied.
  if (MutantOn(Mutant::kEtcdWatchGapIgnored)) {
    applied_.index = std::max(applied_.index, batch->first_index - 1);
  }
  if (batch->first_index > applied_.index + 1 || batch->last_index() < applied_.index) return false;
  for (size_t i = 0; i < batch->records.size(); ++i) {
    const Index index = batch->first_index + i;
    if (index > applied_.index) {
      entries->push_back({index, batch->term, std::move(batch->records[i])});
    }
  }
  applied_ = {batch->last_index(), batch->term, slot};
  NoteApplied(bytes.size());
  return true;
}

// Whether the page starts with the last batch that this process applied.
bool Member::Joins(const std::vector<KeyValue>& page) {
  if (page.empty() || page[0].key != layout_.Log(applied_.slot)) return false;
  const std::optional<Batch> batch = DecodeBatch(page[0].value);
  return batch && batch->term == applied_.term && batch->last_index() == applied_.index;
}

void Member::NoteApplied(uint64_t bytes) {
  slots_.push_back({applied_.slot, applied_.term, applied_.index, bytes});
  bytes_since_snapshot_ += bytes;
}

void Member::NoteSnapshot(const SnapshotValue& value, Revision changed) {
  snapshot_changed_ = std::max(snapshot_changed_, changed);
  if (value.index <= snapshot_.index) return;
  snapshot_ = value;
  snapshot_wanted_ = false;
  while (!slots_.empty() && slots_.front().slot < value.slot) slots_.pop_front();
  bytes_since_snapshot_ = 0;
  for (const SlotEnd& one : slots_) {
    if (one.slot > value.slot) bytes_since_snapshot_ += one.bytes;
  }
}

}  // namespace assent::txlog::etcd
