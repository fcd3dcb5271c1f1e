// All sessions of a server share max_prepared_stmt_count. When a statement hits that limit, the
// agent must release the cached statements of all its sessions.
#pragma once

#include <chrono>
#include <cstdint>
#include <set>

#include "base/clock.h"
#include "base/mutex.h"

namespace assent::adapters::mysql {

// Shared by the sessions of a resource. Thread-safe.
class PreparedQuota {
 public:
  // Below this limit, which 64 sessions could use up, no session keeps statements.
  static constexpr uint64_t kLimitMin = 4096;
  static constexpr std::chrono::minutes kScarceFor{5};

  // The session on `socket` is between branches, and caches statements. Returns false if statements
  // are scarce, and it must release them.
  bool Park(int socket) EXCLUDES(mutex_);
  // Before the socket is used or closed.
  void Unpark(int socket) EXCLUDES(mutex_);
  // Disconnects the parked sessions, which no thread is using.
  void Exhausted() EXCLUDES(mutex_);
  bool scarce() const EXCLUDES(mutex_);

 private:
  mutable Mutex mutex_;
  std::set<int> parked_ GUARDED_BY(mutex_);
  MonotonicTime scarce_until_ GUARDED_BY(mutex_){};
};

}  // namespace assent::adapters::mysql
