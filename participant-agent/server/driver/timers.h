// The driver's timers. One queue keeps their firing order deterministic.
#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "base/clock.h"
#include "base/ids.h"

namespace assent::agent {

struct Timer {
  enum class Kind : uint8_t { kDeadline, kRegister, kGrace };
  MonotonicTime at;
  Kind kind = Kind::kDeadline;
  Gid gid;
  uint64_t request_id = 0;
  auto operator<=>(const Timer&) const = default;
};

class Timers {
 public:
  void Add(Timer timer) { timers_.insert(std::move(timer)); }
  void Cancel(const Timer& timer) { timers_.erase(timer); }
  std::optional<Timer> PopDue(MonotonicTime now) {
    if (timers_.empty() || timers_.begin()->at > now) return std::nullopt;
    return std::move(timers_.extract(timers_.begin()).value());
  }
  MonotonicTime next() const {
    return timers_.empty() ? MonotonicTime::max() : timers_.begin()->at;
  }
  const std::set<Timer>& all() const { return timers_; }

 private:
  std::set<Timer> timers_;
};

}  // namespace assent::agent
