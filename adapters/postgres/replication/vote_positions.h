// Determines whether a promoted server has received a vote. It compares the vote's position in the
// original server's WAL with the position up to which the new primary had replayed that WAL.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <unordered_map>
#include <utility>

#include "adapters/postgres/connection/connection.h"
#include "adapters/postgres/sql/evidence.h"
#include "base/ids.h"
#include "base/mutex.h"

namespace assent::adapters::postgres {

// The PREPARE record lies between these positions.
struct VotePosition {
  uint64_t from = 0;
  uint64_t to = 0;
};

enum class Reached {
  kUnknown,  // The vote was not recorded, or the new primary restarted before it was queried.
  kYes,
  kNo,
};

// Keeps the last kCountMax entries of each kind in memory. Shared by all sessions of a resource.
// Thread-safe.
class VotePositions {
 public:
  static constexpr size_t kCountMax = 20'000;

  void Note(const XidEvidence& vote, const VotePosition& position) EXCLUDES(mutex_);
  bool HasNoted(const XidEvidence& vote) const EXCLUDES(mutex_);
  // Discards the timeline's votes: another server may write different WAL under the same number.
  void Distrust(uint32_t timeline) EXCLUDES(mutex_);
  // Records the position at which a primary was promoted, which it loses at its next restart.
  void NotePromotion(const ServerFacts& server) EXCLUDES(mutex_);
  // A primary on this timeline lists the branch as prepared. Keyed by gid, because xids are reused.
  void Listed(const Gid& gid, uint32_t timeline) EXCLUDES(mutex_);
  bool WasListed(const Gid& gid, uint32_t timeline) const EXCLUDES(mutex_);

  // Returns the vote with the server's own timeline if the server has received it.
  XidEvidence AsKnownTo(const ServerFacts& server, const Gid& gid, XidEvidence vote) const
      EXCLUDES(mutex_);
  Reached Has(const ServerFacts& server, const Gid& gid, const XidEvidence& vote) const
      EXCLUDES(mutex_);

 private:
  using Key = std::pair<uint32_t, uint64_t>;  // Timeline and xid, which sort chronologically.

  mutable Mutex mutex_;
  std::map<Key, VotePosition> votes_ GUARDED_BY(mutex_);
  // Promotion positions, by the timeline that began there.
  std::map<uint32_t, uint64_t> took_over_at_ GUARDED_BY(mutex_);
  std::unordered_map<Gid, uint32_t> listed_ GUARDED_BY(mutex_);  // The last timeline.
  std::deque<Gid> listed_in_order_ GUARDED_BY(mutex_);           // Oldest first.
};

}  // namespace assent::adapters::postgres
