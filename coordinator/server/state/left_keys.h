// The client keys that one group still has although they belong to others now, as this node's copy
// of its log says. The drivers of those groups look here before they begin a transaction with one.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/mutex.h"
#include "coordinator/core/decision_table.h"

namespace assent::coordinator {

// Look is thread-safe; the others are for the driver of its group.
class LeftKeys {
 public:
  struct Found {
    uint64_t layout = 0;  // The number of that by which the group goes.
    bool in_use = false;  // By a transaction that may still commit.
    std::optional<Gtrid> committed{};
  };
  Found Look(const std::string& client_key) const EXCLUDES(mutex_);

  // The table has taken a snapshot, or another layout.
  void Rebuild(const DecisionTable& table) EXCLUDES(mutex_);
  // It has applied KeysMoved.
  void Moved(const DecisionTable& table) EXCLUDES(mutex_);
  // It has accepted a decision with this key.
  void Committed(const DecisionTable& table, const std::string& client_key) EXCLUDES(mutex_);
  // It has applied a tick.
  void DropExpired(const DecisionTable& table) EXCLUDES(mutex_);

 private:
  mutable Mutex mutex_;
  KeysMoved moved_ GUARDED_BY(mutex_);
  std::unordered_map<std::string, Gtrid> committed_ GUARDED_BY(mutex_);
  std::deque<std::string> by_age_;  // Those of committed_, oldest first.
};

}  // namespace assent::coordinator
