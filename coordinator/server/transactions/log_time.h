// Times of day in log records, by which an age survives a leader change and a restart. They are
// only displayed: no decision depends on them.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "coordinator/server/state/node.h"

namespace assent::coordinator {

// The time for a record that is proposed now. 0 until every member can read it.
inline uint64_t LogTimeNow(const Node& node) {
  return node.limits().wall_ms && node.Has(LogFeature::kMaintenance) ? node.limits().wall_ms() : 0;
}

// Zero if the record has no time, or one in the future.
inline Duration AgeOfLogTime(const Node& node, uint64_t at_ms) {
  if (at_ms == 0 || !node.limits().wall_ms) return {};
  return std::chrono::milliseconds(std::max(node.limits().wall_ms(), at_ms) - at_ms);
}

}  // namespace assent::coordinator
