// The Raft state machine of one member. Pure: it takes events and returns actions. It uses no
// thread, clock, socket or file; the same options and events give the same actions.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "txlog/raft/actions.h"
#include "txlog/raft/events.h"
#include "txlog/raft/options.h"
#include "txlog/raft/types.h"

namespace assent::txlog::raft {

enum class Role { kFollower, kPreCandidate, kCandidate, kLeader };

// The leader's view of another member, for operators and monitoring.
struct PeerStatus {
  Member member;
  Index match = 0;          // Acknowledged up to here.
  bool active = false;      // It has responded within an election timeout.
  bool installing = false;  // It is receiving a snapshot.
};

// Not thread-safe: one thread owns it. Memory is bounded by the limits in Options, whatever the
// peers do; the log's terms cost a few bytes for each change of term.
class Raft {
 public:
  explicit Raft(Options options);
  ~Raft();
  Raft(Raft&&) noexcept;
  Raft& operator=(Raft&&) noexcept;

  // Advances by one event. The first one is Start. Late and repeated messages are expected. After a
  // Halt every event is ignored.
  std::vector<Action> Step(Event event);

  Role role() const;
  Term term() const;
  NodeId leader() const;  // kNobody: none is known.
  // Respectively, the last index that is: known to be committed; delivered by Apply or covered by a
  // snapshot; in the log, fsynced or not; fsynced.
  Index commit_index() const;
  Index applied_index() const;
  Index last_index() const;
  Index forced_index() const;
  const Config& config() const;  // The current membership, possibly uncommitted.
  // The metadata to store with the owner's state in a snapshot at `index`. nullopt if `index` is
  // not applied yet, or is older than the newest snapshot.
  std::optional<SnapshotMeta> SnapshotMetaAt(Index index) const;
  // Empty unless this node is the leader.
  std::vector<PeerStatus> Peers() const;
  // Payload bytes and kEntryOverheadBytes of each entry that is held in memory.
  uint64_t cached_bytes() const;

 private:
  class Core;
  std::unique_ptr<Core> core_;
};

}  // namespace assent::txlog::raft
