// Asks the other members which record set they read, for each group that this node leads and that
// does not write the newest set yet.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "base/metrics/sampler.h"
#include "coordinator/server/driver/drivers.h"
#include "coordinator/server/driver/member_queries.h"

namespace assent::coordinator {

// Runs its own thread until destroyed.
class MemberVersions {
 public:
  struct Settings {
    uint64_t node_id = 0;
    MemberDialer dialer;
    bool vouched = false;              // The operator vouches for members that can't be queried.
    uint32_t record_set = kRecordSet;  // The newest that this node may write.
  };

  // `drivers` must outlive this object.
  MemberVersions(const Drivers& drivers, Settings settings)
      : drivers_(drivers), settings_(std::move(settings)) {}

 private:
  void Look();
  // nullopt if all members can read the newest set.
  std::optional<std::string> WhyWait(const txlog::GroupProgress& progress) const;

  const Drivers& drivers_;
  const Settings settings_;
  uint64_t looks_in_vain_ = 0;
  std::string logged_;
  metrics::Sampler sampler_{[this] { Look(); }, std::chrono::milliseconds(100)};
};

}  // namespace assent::coordinator
