// Chooses the read replica of a resource for the next read: the fresh one with the fewest sessions
// in use.
//
// A replica is fresh while it is known to have everything that its primary had committed `lag_max`
// ago. Neither the replica's own lag estimate nor any server's clock is used: the primary's
// position is sampled with the agent's time, and the replica must have replayed a recent enough
// sample. A hung replica thus becomes stale automatically, and an idle primary leaves all replicas
// fresh.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"

namespace assent::agent {

// Replicas are numbered from 0, and are stale at first. Not thread-safe.
class ReplicaChoice {
 public:
  // How long a replica that has refused a session is skipped, even if it is fresh.
  static constexpr Duration kRest = std::chrono::seconds(5);
  // Whether the replica has replayed the primary's log up to a position, which is opaque here.
  using HasReplayed = std::function<bool(const std::string& position)>;

  ReplicaChoice(size_t count, Duration lag_max) : lag_max_(lag_max), replicas_(count) {}

  // The polling interval of each replica. Under a busy primary, a replica is seen to have reached a
  // sample only at the next poll, so its known state is up to two intervals behind its real state.
  Duration look_every() const;

  // The primary was queried at `asked`, and was at `position`.
  void Looked(size_t replica, MonotonicTime asked, std::string position, const HasReplayed& has);
  // It does not answer, or is not a replica of this primary. Stale until a poll shows otherwise.
  void Lost(size_t replica) { replicas_[replica].has_all_of.reset(); }
  // The replica refused a session.
  void Refused(size_t replica, MonotonicTime now) { replicas_[replica].rests_until = now + kRest; }

  bool IsFresh(size_t replica, MonotonicTime now) const;
  bool Rests(size_t replica, MonotonicTime now) const;
  bool TakesWork(size_t replica, MonotonicTime now) const {
    return IsFresh(replica, now) && !Rests(replica, now);
  }

  // Chooses a replica and counts one more session on it, until Release. Ties are broken
  // round-robin. nullopt if no replica is available.
  std::optional<size_t> Take(MonotonicTime now);
  void Release(size_t replica);

 private:
  struct Note {
    MonotonicTime asked;
    std::string position;
  };
  struct Known {
    std::deque<Note> ahead;                   // Samples that it has not reached yet, oldest first.
    std::optional<MonotonicTime> has_all_of;  // The time of the newest sample that it has reached.
    std::optional<MonotonicTime> rests_until;
    size_t in_use = 0;
    uint64_t last_turn = 0;
  };

  const Duration lag_max_;
  std::vector<Known> replicas_;
  uint64_t turns_ = 0;
};

}  // namespace assent::agent
