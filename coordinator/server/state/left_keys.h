// Idempotency keys that a group still holds although they now map to other groups, according to the
// local replica. Those groups check here before they begin a transaction with a key.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "coordinator/core/decision_table.h"

namespace assent::coordinator {

// Look is thread-safe; the others are for the driver of its group.
class LeftKeys {
 public:
  struct Found {
    uint64_t layout = 0;  // The number of the layout that the group uses.
    bool in_use = false;  // By a transaction that may still commit.
    std::optional<Gtrid> committed{};
  };
  Found Look(const std::string& client_key, const std::string& service = "") const EXCLUDES(mutex_);

  // Call after the table loads a snapshot or a new layout.
  void Rebuild(const DecisionTable& table) EXCLUDES(mutex_);
  // Call after KeysMoved is applied.
  void Moved(const DecisionTable& table) EXCLUDES(mutex_);
  // Call after a decision with this key is accepted.
  void Committed(const DecisionTable& table, const std::string& client_key) EXCLUDES(mutex_);
  // Call after a tick is applied.
  void DropExpired(const DecisionTable& table) EXCLUDES(mutex_);

 private:
  mutable Mutex mutex_;
  KeysMoved moved_ GUARDED_BY(mutex_);
  std::map<std::string, Gtrid> committed_ GUARDED_BY(mutex_);
  KeyArchive archived_ GUARDED_BY(mutex_);  // All of the group's, as of the last tick.
  std::deque<std::string> by_age_;          // Those of committed_, oldest first.
};

}  // namespace assent::coordinator
