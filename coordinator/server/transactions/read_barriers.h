// Schedules commit barriers for readers. Readers that wait together share one, and a pause after
// each leaves most of the time to the writers.
#pragma once

#include <memory>
#include <vector>

#include "coordinator/server/transactions/commit_barrier.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class ReadBarriers {
 public:
  ReadBarriers(Node& node, CommitBarrier& barrier) : node_(node), barrier_(barrier) {}

  // As CommitBarrier::Begin. `at_rest` runs at most once.
  void Add(CommitBarrier::Work work);
  // After each batch of events.
  void GoOn();
  void Stop(const Refusal& why);

 private:
  struct Reader {
    CommitBarrier::Work work;
    MonotonicTime since;
    bool failed = false;  // It then shares a barrier only with equal readers.
  };

  bool MayJoin(const Reader& reader) const;
  void LimitStep();
  void Raise();
  void AtRest(const std::function<void()>& done);
  void Over(const CommitBarrier::Over& over);
  void PauseFor(Duration pause);

  Node& node_;
  CommitBarrier& barrier_;
  std::vector<Reader> waiting_;
  std::vector<Reader> served_;  // By the current barrier.
  bool at_rest_ = false;
  std::optional<TimerQueue::Id> step_timer_;
  MonotonicTime next_at_{};
};

}  // namespace assent::coordinator
