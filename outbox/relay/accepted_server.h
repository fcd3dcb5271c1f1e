// Whether the coordinators accept the server that a relay has reached. A copy of the database has
// the same rows, and its relay would cancel tries that the original confirms.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/mutant.h"
#include "base/mutex.h"

namespace assent::outbox {

// Thread-safe.
class AcceptedServer {
 public:
  enum class Permission : uint8_t {
    kNothing,
    kMessages,  // No leader answers. Messages need none, but a cancel does.
    kEverything,
  };
  // A leader checks the server every 2 s.
  static constexpr Duration kLeaderSilence = std::chrono::seconds(5);

  // The run of the resource's current generation, or empty if it has none.
  void Tell(const std::string& run, MonotonicTime now) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    run_ = run;
    told_at_ = now;
  }

  // For a relay that has reached `run` since that time.
  Permission PermissionOf(const std::string& run, MonotonicTime since, MonotonicTime now) const
      EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    if ((told_at_ && run == run_) || MutantOn(Mutant::kRelayIgnoresRefusal))
      return Permission::kEverything;
    const bool unchecked = !told_at_ || *told_at_ < since;
    return unchecked && now - since >= kLeaderSilence ? Permission::kMessages
                                                      : Permission::kNothing;
  }

 private:
  mutable Mutex mutex_;
  std::string run_ GUARDED_BY(mutex_);
  std::optional<MonotonicTime> told_at_ GUARDED_BY(mutex_);
};

}  // namespace assent::outbox
