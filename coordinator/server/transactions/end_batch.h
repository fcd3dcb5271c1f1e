// Batches END records, which are not urgent. Agents then forget all transactions of one record with
// a single message.
#pragma once

#include <optional>
#include <vector>

#include "coordinator/server/state/node.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class EndBatch {
 public:
  explicit EndBatch(Node& node) : node_(node) {}

  void Add(const Gtrid& gtrid);
  void Flush(bool with_next = false);
  // Call before proposing a decision: ENDs that have waited a while are written with it and share
  // its fsync.
  void LetRide();
  // `task` runs whenever the log refuses a batch, as it does when it is full.
  void OnRefused(Task task) { on_refused_ = std::move(task); }
  void Clear();

 private:
  void Refused(const std::vector<Gtrid>& gtrids);

  Node& node_;
  Task on_refused_ = [] {};
  std::vector<Gtrid> ends_;  // Fully applied; END not yet proposed.
  bool refused_ = false;     // The log is full: retry only when the timer fires.
  std::optional<TimerQueue::Id> timer_;
};

}  // namespace assent::coordinator
