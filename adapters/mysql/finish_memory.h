// What all sessions of a resource remember together: of their server, and of the branches that they
// end. In memory: after a restart of the agent only its journal and the server tell.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <optional>
#include <unordered_map>

#include "adapters/mysql/succession.h"
#include "base/ids.h"
#include "base/mutex.h"

namespace assent::adapters::mysql {

struct Remembered {
  // We sent its rollback, and the answer was OK or was lost with the connection: when the branch is
  // absent later, it was rolled back by us. MariaDB has no other trace of it, and without this a
  // lost answer, or a repeat, would be a hazard. (For commits the agent's journal says WILL.)
  bool rollback_sent = false;
  // The server failed its commit with XAER_RMERR, and may have rolled it back: that we were about
  // to commit it proves nothing any more.
  bool commit_failed = false;
  // We sent its commit, and the answer was lost with the connection.
  bool commit_unheard = false;
  // When its session was first seen to be gone (detached.h).
  std::optional<std::chrono::steady_clock::time_point> gone_since;
  // When a session of an agent was first seen to hold it though it was to be ended from elsewhere.
  std::optional<std::chrono::steady_clock::time_point> held_since;
};

// Keeps the last kCountMax branches. Thread-safe.
class FinishMemory {
 public:
  static constexpr size_t kCountMax = 50'000;

  Remembered Of(const Gid& gid) const;
  void Change(const Gid& gid, const std::function<void(Remembered&)>& change);

  Succession succession;

 private:
  mutable Mutex mutex_;
  std::unordered_map<Gid, Remembered> branches_ GUARDED_BY(mutex_);
  std::deque<Gid> oldest_first_ GUARDED_BY(mutex_);
};

}  // namespace assent::adapters::mysql
