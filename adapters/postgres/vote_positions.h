// Whether a server that took over has received a vote: where the votes of a resource stand in the
// log of the server that gave them, compared with how far a new primary had read that log.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <unordered_map>
#include <utility>

#include "adapters/postgres/connection.h"
#include "adapters/postgres/evidence.h"
#include "base/ids.h"
#include "base/mutex.h"

namespace assent::adapters::postgres {

// The record of a PREPARE stands between these positions.
struct VotePosition {
  uint64_t from = 0;
  uint64_t to = 0;
};

enum class Reached {
  kUnknown,  // The vote was not noted, or the new primary was restarted before anybody asked it.
  kYes,
  kNo,
};

// Keeps the last kCountMax of each kind, in memory: for all sessions of a resource. Thread-safe.
class VotePositions {
 public:
  static constexpr size_t kCountMax = 20'000;

  void Note(const XidEvidence& vote, const VotePosition& position) EXCLUDES(mutex_);
  bool HasNoted(const XidEvidence& vote) const EXCLUDES(mutex_);
  // Another server may write a different log under the same timeline number.
  void Distrust(uint32_t timeline) EXCLUDES(mutex_);
  // What a primary says of itself. With its next restart it forgets how far it had read.
  void Saw(const ServerFacts& server) EXCLUDES(mutex_);
  // A primary on this timeline lists it as prepared. By gid, since xids are used again.
  void Listed(const Gid& gid, uint32_t timeline) EXCLUDES(mutex_);
  bool WasListed(const Gid& gid, uint32_t timeline) const EXCLUDES(mutex_);

  // As if given on the server's own timeline, if the server has received it.
  XidEvidence AsKnownTo(const ServerFacts& server, const Gid& gid, XidEvidence vote) const
      EXCLUDES(mutex_);
  Reached Has(const ServerFacts& server, const Gid& gid, const XidEvidence& vote) const
      EXCLUDES(mutex_);

 private:
  using Key = std::pair<uint32_t, uint64_t>;  // Timeline and xid: in order of time.

  mutable Mutex mutex_;
  std::map<Key, VotePosition> votes_ GUARDED_BY(mutex_);
  // By the timeline that began there.
  std::map<uint32_t, uint64_t> took_over_at_ GUARDED_BY(mutex_);
  std::unordered_map<Gid, uint32_t> listed_ GUARDED_BY(mutex_);  // The last timeline.
  std::deque<Gid> listed_in_order_ GUARDED_BY(mutex_);           // Oldest first.
};

}  // namespace assent::adapters::postgres
