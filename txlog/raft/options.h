// The core's options. The shell defines the length of a tick, which should be equal on all members.
#pragma once

#include <cstdint>

#include "txlog/raft/types.h"

namespace assent::txlog::raft {

struct Options {
  NodeId id = kNobody;
  // Seeds the random election timeouts of this run, and nothing else. Should differ between nodes.
  uint64_t seed = 0;

  // ---- Time, in ticks ----
  // The election timeout. A follower without a leader requests votes after a random time between
  // this and twice this. A leader steps down if no majority responds within it. A follower that
  // received a message from the leader within it refuses votes to other nodes.
  uint32_t election_ticks = 10;
  uint32_t heartbeat_ticks = 1;
  // A leadership transfer is abandoned after this long, and proposals are accepted again.
  uint32_t transfer_ticks = 10;

  // ---- Limits, in bytes of payload unless stated ----
  // The entries in one AppendEntries. A larger entry is sent in a message of its own.
  uint64_t append_bytes_max = 256 << 10;
  // Sent to one peer and not acknowledged.
  uint64_t in_flight_bytes_max = 4 << 20;
  uint32_t in_flight_messages_max = 64;
  // Entries that this leader has appended but not committed. Further proposals are refused, but a
  // single proposal may exceed the limit.
  uint64_t uncommitted_bytes_max = 32 << 20;
  // Entries delivered by Apply and not yet acknowledged by Applied. Further entries wait.
  uint64_t applying_bytes_max = 8 << 20;
  // A follower accepts no entries while more than this waits to be applied; see Core::HasRoom.
  uint64_t unapplied_bytes_max = 64 << 20;
  // Applied entries kept in memory for followers that are a little behind.
  uint64_t cache_bytes_max = 8 << 20;
  // The log size since the last snapshot that triggers SnapshotWanted, including
  // kEntryOverheadBytes for each entry.
  uint64_t snapshot_after_bytes = 64 << 20;
  uint64_t snapshot_chunk_bytes = 256 << 10;
  uint32_t snapshot_chunks_in_flight_max = 4;
  // The number of waiting read barriers. Further barriers are refused.
  uint32_t reads_max = 1 << 16;
  // A learner is promoted only if it lags by at most this many entries.
  uint64_t promote_lag_entries_max = 1024;
};

// The overhead that every limit above adds to an entry's payload.
inline constexpr uint64_t kEntryOverheadBytes = 32;

}  // namespace assent::txlog::raft
