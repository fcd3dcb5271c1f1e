// Notices a resource on which every transaction aborts. A client rolls back without giving a cause,
// so a fault in the set-up, such as a missing grant, may show only in this way. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/clock.h"
#include "coordinator/core/types.h"

namespace assent::coordinator {

class AbortStreaks {
 public:
  // A resource is failing after this many aborts without a commit, over at least this time.
  static constexpr uint64_t kAbortsMin = 20;
  static constexpr std::chrono::seconds kDurationMin{10};
  // A streak ends after this time without an abort.
  static constexpr std::chrono::minutes kGapMax{10};

  // For each resource of a decided transaction.
  void Committed(const std::string& resource) { streaks_.erase(resource); }
  void Aborted(const std::string& resource, const Gtrid& gtrid, AbortCause cause,
               MonotonicTime now);

  // The cause of the last abort, if the resource is failing.
  std::optional<AbortCause> Failing(const std::string& resource, MonotonicTime now) const;

 private:
  struct Streak {
    MonotonicTime first{};
    MonotonicTime last{};
    uint64_t aborts = 0;
    Gtrid gtrid{};  // Of the last abort.
    AbortCause cause = AbortCause::kPresumed;
  };

  std::map<std::string, Streak> streaks_;
};

}  // namespace assent::coordinator
