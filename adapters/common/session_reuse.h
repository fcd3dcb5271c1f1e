// Shared helpers that keep a reused session equal to a new connection.
#pragma once

#include <chrono>
#include <string>
#include <utility>

#include "adapters/common/current_server.h"
#include "adapters/resource_manager.h"
#include "base/mutex.h"

namespace assent::adapters {

// The error that Start returns on a session that must be replaced.
inline WorkError Outdated(const std::string& why) {
  return {.cause = Cause::kConnectionLost,
          .detail = "the session must be replaced: " + why,
          .session_lost = true,
          .outdated = true};
}

inline constexpr char kOtherServer[] = "the resource's address leads to another server";

// A session can hold state that no adapter sees, so it is replaced after a minute, but not while
// new logins fail, as during a password rotation. `server` is null for a replica.
inline bool IsTooOld(MonotonicTime opened, const CurrentServer* server) {
  return std::chrono::steady_clock::now() - opened > std::chrono::minutes(1) &&
         (server == nullptr || !server->refuses_logins());
}
inline constexpr char kSessionTooOld[] = "it has reached its maximum age";

// The defaults that a session of the resource has read most recently. A session can read them only
// after its login, so they may be newer than the defaults in effect in that session, unless they
// were the same before the login. Thread-safe.
class LastDefaults {
 public:
  std::string Get() const EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    return defaults_;
  }
  void Set(std::string defaults) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    defaults_ = std::move(defaults);
  }
  // Records `after`, and returns whether a login between the two readings has these defaults. The
  // first login of a resource has no earlier reading, and is trusted.
  bool Confirm(const std::string& before, const std::string& after) EXCLUDES(mutex_) {
    Set(after);
    return before.empty() || before == after;
  }

 private:
  mutable Mutex mutex_;
  std::string defaults_ GUARDED_BY(mutex_);
};

}  // namespace assent::adapters
