// The driver's timers, in a sorted map so that a finished transaction can cancel its own.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "base/clock.h"

#include <functional>

namespace assent::coordinator {

using Task = std::function<void()>;

// Not thread-safe.
class TimerQueue {
 public:
  using Id = std::pair<MonotonicTime, uint64_t>;

  // Without a task the timer only wakes the driver, which then runs its end-of-batch work.
  Id Add(
      MonotonicTime when, Task task = [] {}) {
    Id id{when, next_++};
    timers_.emplace(id, std::move(task));
    return id;
  }
  // Fired or cancelled ones are ignored.
  void Cancel(const std::optional<Id>& id) {
    if (id) timers_.erase(*id);
  }
  std::optional<Task> PopDue(MonotonicTime now) {
    auto first = timers_.begin();
    if (first == timers_.end() || first->first.first > now) return std::nullopt;
    Task task = std::move(first->second);
    timers_.erase(first);
    return task;
  }
  // The earliest deadline, capped at `latest`.
  MonotonicTime NextOr(MonotonicTime latest) const {
    if (timers_.empty()) return latest;
    return std::min(latest, timers_.begin()->first.first);
  }
  size_t size() const { return timers_.size(); }

 private:
  std::map<Id, Task> timers_;
  uint64_t next_ = 0;
};

}  // namespace assent::coordinator
