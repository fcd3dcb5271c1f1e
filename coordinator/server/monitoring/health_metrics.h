// The findings of the health model as metrics. A node reports itself, the groups that it leads, and
// those for which it knows no leader.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>

#include "assent/v1/admin_service.pb.h"
#include "base/clock.h"
#include "base/metrics/page.h"
#include "base/mutex.h"
#include "coordinator/server/driver/drivers.h"

namespace assent::coordinator {

// Thread-safe. Must outlive the drivers and their logs, which answer into it.
class HealthMetrics {
 public:
  // An older sample counts as unknown.
  static constexpr std::chrono::seconds kSampleAgeMax{10};

  explicit HealthMetrics(const Clock& clock) : clock_(clock) {}

  // Asks the drivers for their state without waiting. `has_peers`: the log is open and replicated.
  void Sample(const Drivers& drivers, bool has_peers) EXCLUDES(mutex_);
  // `own` has the node's id, clock, checks and log.
  void Expose(const v1::GetStatusReply& own, metrics::Page& page) const EXCLUDES(mutex_);

 private:
  struct Group {
    std::optional<MonotonicTime> status_at;
    v1::GetStatusReply status;
    bool follows = false;
    std::optional<MonotonicTime> members_at;
    v1::ListMembersReply members;
  };

  void TakeStatus(uint32_t group, const StatusAnswer& status, bool follows) EXCLUDES(mutex_);
  void TakeMembers(uint32_t group, const txlog::GroupProgress& members) EXCLUDES(mutex_);
  bool IsFresh(std::optional<MonotonicTime> at) const;

  const Clock& clock_;
  mutable Mutex mutex_;
  std::map<uint32_t, Group> groups_ GUARDED_BY(mutex_);
};

}  // namespace assent::coordinator
