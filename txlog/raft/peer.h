// The leader's replication state for one other member.
#pragma once

#include <cstdint>
#include <deque>

#include "txlog/raft/types.h"

namespace assent::txlog::raft {

struct Peer {
  enum class Mode {
    kProbe,      // The point where the logs diverge is unknown: one message at a time.
    kReplicate,  // Pipelined: `next` runs ahead of the acknowledgements.
    kSnapshot,   // The entries that the peer needs have been compacted.
  };

  struct InFlight {
    Index last = 0;
    uint64_t bytes = 0;
  };

  // A chunked snapshot transfer in progress.
  struct Snapshot {
    SnapshotMeta meta;
    uint64_t acknowledged = 0;  // A byte offset, as is `next`.
    uint64_t next = 0;
    std::deque<uint64_t> in_flight;  // The end offset of each chunk.
    bool reading = false;            // A ReadSnapshotChunk is unanswered.
    bool all_sent = false;
    uint32_t idle_ticks = 0;  // Since the last progress.
    // The transfer has stalled: accept the next reply's offset even if it is below `acknowledged`.
    bool doubted = false;
  };

  NodeId id = kNobody;
  Mode mode = Mode::kProbe;
  Index match = 0;  // The peer's log matches the leader's, and is fsynced, up to here.
  Index next = 1;   // To be sent next.
  bool probe_sent = false;
  std::deque<InFlight> in_flight;
  uint64_t in_flight_bytes = 0;
  bool reading = false;  // A ReadEntries is unanswered.
  bool active = false;   // The peer has responded since the last quorum check.
  uint32_t silent_ticks = 0;
  uint64_t read_round = 0;  // The latest read index round that the peer has confirmed.
  Snapshot snapshot;

  void Probe(Index from) {
    mode = Mode::kProbe;
    next = from;
    probe_sent = false;
    in_flight.clear();
    in_flight_bytes = 0;
  }
  void Replicate() {
    mode = Mode::kReplicate;
    next = match + 1;
    in_flight.clear();
    in_flight_bytes = 0;
  }
  void Acknowledged(Index index) {
    if (index > match) match = index;
    while (!in_flight.empty() && in_flight.front().last <= match) {
      in_flight_bytes -= in_flight.front().bytes;
      in_flight.pop_front();
    }
  }
};

}  // namespace assent::txlog::raft
