// The times at which a transaction reached each stage on its leader. The driver reads the clock
// once per batch of events anyway, so recording a stage costs only a store.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "base/clock.h"

namespace assent::coordinator {

// A time is unset if the stage was not reached, or was reached under another leader.
struct Timeline {
  MonotonicTime begun{};  // Or when this node learned of the transaction.
  MonotonicTime commit_asked{};
  MonotonicTime proposed{};  // All votes are in; the decision was proposed.
  MonotonicTime decided{};
  MonotonicTime ended{};  // Nothing is left to wait for.
  MonotonicTime came{};   // When the Begin call arrived. Unset if begun in advance or elsewhere.
};

struct BranchTimeline {
  MonotonicTime registered{};
  MonotonicTime asked{};  // Unset if its vote arrived with Commit.
  MonotonicTime voted{};
  MonotonicTime ended{};
};

// The agent that holds a branch's session or, for an app-held branch, is responsible for it. Once
// the branch has ended, the agent that finished it.
struct BranchHolder {
  std::string agent_id;  // Empty if no agent was involved.
  uint64_t incarnation = 0;
  BranchTimeline times{};
};

inline bool IsSet(MonotonicTime time) { return time != MonotonicTime{}; }
inline void SetOnce(MonotonicTime& time, MonotonicTime now) {
  if (!IsSet(time)) time = now;
}

// How long each phase took.
struct Phases {
  Duration work{};     // From Begin until Commit arrived.
  Duration prepare{};  // Until every vote was in.
  Duration decide{};   // Until the decision was durable and applied.
  Duration apply{};    // Until every branch had confirmed it.

  // The time that the caller of Commit may have waited.
  Duration commit() const { return prepare + decide + apply; }
};

// The phase that is under way lasts until `now`.
inline Phases PhasesOf(const Timeline& times, MonotonicTime now) {
  // The time from a reached stage to the next one that was reached.
  auto lasted = [&](MonotonicTime from, std::initializer_list<MonotonicTime> until) {
    if (!IsSet(from)) return Duration::zero();
    const auto* next = std::find_if(until.begin(), until.end(), IsSet);
    return std::max((next == until.end() ? now : *next) - from, Duration::zero());
  };
  return {.work = lasted(times.begun, {times.commit_asked, times.decided}),
          .prepare = lasted(times.commit_asked, {times.proposed, times.decided}),
          .decide = lasted(times.proposed, {times.decided}),
          .apply = lasted(times.decided, {times.ended})};
}

}  // namespace assent::coordinator
