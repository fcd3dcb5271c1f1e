// When a transaction got how far, as its leader has seen it. The driver has read the clock for each
// batch of events anyway, so that noting a step costs a store.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "base/clock.h"

namespace assent::coordinator {

// A time that is not set: it has not come so far, or somebody else has seen it.
struct Timeline {
  MonotonicTime begun{};  // Or when this node learned of it.
  MonotonicTime commit_asked{};
  MonotonicTime proposed{};  // Every vote is in, and the decision on its way to the log.
  MonotonicTime decided{};
  MonotonicTime ended{};  // Nothing is left to wait for.
  MonotonicTime came{};   // The call of Begin. Not set: it was begun ahead, or elsewhere.
};

struct BranchTimeline {
  MonotonicTime registered{};
  MonotonicTime asked{};  // Not set: its vote came along with Commit.
  MonotonicTime voted{};
  MonotonicTime ended{};
};

// The agent that holds the session of a branch. Of an app-held one: that looks after it for now.
// Later: who finished it.
struct BranchHolder {
  std::string agent_id;  // Empty: no agent has had to do with it.
  uint64_t incarnation = 0;
  BranchTimeline times{};
};

inline bool IsSet(MonotonicTime time) { return time != MonotonicTime{}; }
inline void SetOnce(MonotonicTime& time, MonotonicTime now) {
  if (!IsSet(time)) time = now;
}

// How long each phase took.
struct Phases {
  Duration work{};     // From Begin until Commit came.
  Duration prepare{};  // Until every vote was in.
  Duration decide{};   // Until the decision was durable and applied.
  Duration apply{};    // Until every branch had confirmed it.

  // What the caller of Commit may have waited for.
  Duration commit() const { return prepare + decide + apply; }
};

// The phase that is under way lasts until `now`.
inline Phases PhasesOf(const Timeline& times, MonotonicTime now) {
  // From a step that was taken until the first of the later ones that was.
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
