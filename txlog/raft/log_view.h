// The in-memory view of the log: the term of every entry since the snapshot, and the most recent
// entries, as many as memory allows.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "txlog/raft/types.h"

namespace assent::txlog::raft {

// Not thread-safe. The caller must ensure that indexes are in range.
class LogView {
 public:
  // Resets to an empty log that follows a snapshot; (0, 0) if there is no snapshot.
  void Reset(Index base_index, Term base_term);

  Index base_index() const { return base_index_; }  // The newest snapshot's index.
  Index last_index() const { return cached_from_ + cached_.size() - 1; }
  Term last_term() const { return runs_.back().term; }
  // Entries from here to last_index() are in memory.
  Index cached_from() const { return cached_from_; }
  // The first entry that is available from memory or disk, and whose predecessor's term is known.
  Index available_from() const;
  uint64_t cached_bytes() const { return cached_bytes_; }

  // nullopt beyond the end of the log, or if the term was discarded by compaction.
  std::optional<Term> TermAt(Index index) const;
  // The first known index with the same term as `index`. Requires that TermAt(index) has a value.
  Index FirstOfRun(Index index) const;
  // The last index at or before `index` whose term is at most `term`; available_from() - 1 if none
  // is known to be.
  Index LastOfTermAtMost(Term term, Index index) const;

  const Entry& At(Index index) const { return cached_[index - cached_from_]; }  // Cached.
  // Cached entries from `from` on, up to `bytes_max` of them, but at least one.
  std::vector<Entry> Slice(Index from, uint64_t bytes_max) const;

  void Append(Entry entry);
  // Returns the number of bytes removed. All removed entries must be cached.
  uint64_t TruncateAfter(Index last_kept);
  // Records that a snapshot covers the log up to `index`. Cached entries stay, for slow followers.
  void Compact(Index index);
  // Evicts cached entries, oldest first and none after `upto`, until at most `bytes_max` remain.
  void Evict(Index upto, uint64_t bytes_max);

  static uint64_t Cost(const Entry& entry);

 private:
  struct Run {
    Index first = 0;
    Term term = 0;
  };
  size_t RunOf(Index index) const;
  void TrimRuns();

  Index base_index_ = 0;
  Index cached_from_ = 1;
  std::deque<Entry> cached_;
  uint64_t cached_bytes_ = 0;
  std::deque<Run> runs_ = {Run{}};  // Never empty: the first one begins at available_from() - 1.
};

}  // namespace assent::txlog::raft
