// Issues one-phase gtrids, and logs their outcomes in lazy batches
// (docs/internals/protocols.md 5.6).
#pragma once

#include "coordinator/server/state/node.h"
#include "coordinator/server/transactions/messages.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class OnePhaseLog {
 public:
  explicit OnePhaseLog(Node& node) : node_(node) {}

  // Whether the transaction gets a one-phase gtrid. The first call of a term only announces them.
  bool Admits(const BeginCall& call);
  // For every transaction.
  uint64_t TakeSequenceNumber(bool one_phase);

  // Ignores other gtrids.
  void Note(const Gtrid& gtrid, bool committed);
  void Flush();

 private:
  bool IsBackedUp() const;
  void FlushIn(Duration delay);

  Node& node_;
  Position from_;  // The last announcement.
  MonotonicTime announce_again_{};
  OnePhaseEnds unproposed_;
  std::optional<TimerQueue::Id> timer_;
};

}  // namespace assent::coordinator
