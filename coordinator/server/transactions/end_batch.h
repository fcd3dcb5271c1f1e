// ENDs on their way to the log. Nothing waits for them, so they gather: what is in one record is
// forgotten at the agents in one message.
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
  // A decision is about to be proposed: what has waited for a while goes behind it, and costs no
  // forced write of its own.
  void LetRide();
  // `task` runs whenever the log refuses a batch, as it does when it is full.
  void OnRefused(Task task) { on_refused_ = std::move(task); }
  void Clear();

 private:
  void Refused(const std::vector<Gtrid>& gtrids);

  Node& node_;
  Task on_refused_ = [] {};
  std::vector<Gtrid> ends_;  // Fully applied; END not yet proposed.
  bool refused_ = false;     // The log is full: not again before the timer.
  std::optional<TimerQueue::Id> timer_;
};

}  // namespace assent::coordinator
