// Samples which nodes agents and clients reach, and transfers leadership as cluster/reach_watch.h
// decides.
#pragma once

#include <map>

#include "base/metrics/sampler.h"
#include "coordinator/server/cluster/reach_watch.h"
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
  AgentReach(Drivers& drivers, Settings settings)
      : drivers_(drivers), settings_(std::move(settings)) {}

 private:
  // The connections of one round, by node. Null: the node has failed to answer.
  using Channels = std::map<uint64_t, std::shared_ptr<grpc::Channel>>;

  void Look();
  ReachSample Sample(uint32_t group, const ReachWatch& watch, Channels* channels) const;
  std::optional<NodeReach> ReachOf(const txlog::Member& member, uint32_t group,
                                   Channels* channels) const;

  Drivers& drivers_;
  const Settings settings_;
  std::map<uint32_t, ReachWatch> watches_;  // By group.
  metrics::Sampler sampler_{[this] { Look(); }, kReachRound};
};

}  // namespace assent::coordinator
