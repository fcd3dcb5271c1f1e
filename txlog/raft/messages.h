// The messages between Raft cores, as plain structs that the transport encodes. Any message may be
// lost, duplicated, delayed or reordered. The transport must ensure that none comes from another
// cluster or has a forged sender.
#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include "txlog/raft/types.h"

namespace assent::txlog::raft {

// Requests a vote in `for_term`. A `pre_vote` only asks whether it would be granted (thesis 9.6).
struct RequestVote {
  bool pre_vote = false;
  // The leader requested this election, so recent contact with a leader is no reason to refuse.
  bool transfer = false;
  Term for_term = 0;
  Index last_index = 0;
  Term last_term = 0;
};

struct VoteReply {
  bool pre_vote = false;
  Term for_term = 0;
  bool granted = false;
};

struct AppendEntries {
  Index prev_index = 0;
  Term prev_term = 0;
  Index commit = 0;
  std::vector<Entry> entries;  // Consecutive, from prev_index + 1. May be empty.
};

struct AppendReply {
  bool success = false;
  Index prev_index = 0;  // Copied from the AppendEntries.
  // On success: the follower's log matches the leader's, and is fsynced, up to this index.
  Index match = 0;
  // On success: some entries were not accepted because disk or memory is full. Retry later.
  bool no_room = false;
  // On rejection: the term of the follower's entry at prev_index, and its first uncommitted index
  // of that term. If the term is 0, its log ends just before `conflict_index`.
  Term conflict_term = 0;
  Index conflict_index = 0;
};

// Shows that the leader is alive, and carries the read index round (thesis 6.4).
struct Heartbeat {
  Index commit = 0;         // Never beyond what this follower has acknowledged.
  uint64_t read_round = 0;  // 0: none.
  Index sent = 0;           // The last entry already sent to this follower.
};

struct HeartbeatReply {
  uint64_t read_round = 0;  // Copied from the heartbeat.
  Index sent = 0;           // Copied from the heartbeat.
  Index received = 0;       // The log matches the leader's up to here, fsynced or not.
  Index match = 0;          // As in AppendReply: fsynced.
};

// One chunk of a snapshot's state (thesis 5.1, 5.3).
struct InstallSnapshot {
  SnapshotMeta meta;
  uint64_t offset = 0;  // The chunk's byte offset in the state.
  Payload data;         // Null: empty.
  bool last = false;
};

struct InstallSnapshotReply {
  Index index = 0;           // The snapshot's index.
  uint64_t next_offset = 0;  // All earlier bytes were received: continue from here.
  bool installed = false;    // Durable; the follower's log matches the leader's up to `index`.
};

// Tells the target of a leadership transfer to start an election immediately (thesis 3.10).
struct TimeoutNow {};

using Body = std::variant<RequestVote, VoteReply, AppendEntries, AppendReply, Heartbeat,
                          HeartbeatReply, InstallSnapshot, InstallSnapshotReply, TimeoutNow>;

struct Message {
  NodeId from = kNobody;
  NodeId to = kNobody;
  Term term = 0;  // The sender's term.
  Body body;
};

}  // namespace assent::txlog::raft
