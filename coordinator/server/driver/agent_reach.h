// Transfers the leadership of a group that no agent reaches to a node that agents do reach.
#pragma once

#include <map>

#include "base/metrics/sampler.h"
#include "coordinator/server/driver/drivers.h"
#include "coordinator/server/driver/member_queries.h"

namespace assent::coordinator {

// Runs its own thread until destroyed.
class AgentReach {
 public:
  struct Settings {
    uint64_t node_id = 0;
    MemberDialer dialer;
    bool names_successor = true;  // On etcd, any standby may take over.
  };

  // `drivers` must outlive this object.
  AgentReach(const Drivers& drivers, Settings settings)
      : drivers_(drivers), settings_(std::move(settings)) {}

 private:
  void Look();
  // The voter with the most agents; 0 if no other has any.
  uint64_t BestReached(Driver& driver) const;

  const Drivers& drivers_;
  const Settings settings_;
  std::map<const Driver*, uint64_t> looks_alone_;
  metrics::Sampler sampler_{[this] { Look(); }, std::chrono::seconds(1)};
};

}  // namespace assent::coordinator
