// Balances leaders and aligns the members of this node's groups, as cluster/group_upkeep.h plans.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>

#include "coordinator/server/cluster/group_upkeep.h"
#include "coordinator/server/driver/drivers.h"

namespace assent::coordinator {

// Not thread-safe.
class GroupKeeper {
 public:
  static constexpr std::chrono::seconds kLook{1};

  // Whether the log has its own membership. With etcd it has none, and released leadership goes to
  // the first coordinator that claims it.
  enum class Members : uint8_t { kOwn, kNone };

  // `drivers` must outlive this object.
  GroupKeeper(Drivers& drivers, uint64_t node_id, Members members);

  // Call every kLook. Never blocks.
  void Look();

 private:
  // The latest progress reported by the logs; shared with their callbacks.
  struct Seen;

  void SpreadLeads(const GroupsSeen& groups);
  void GiveUpWithoutFirst(const GroupsSeen& groups);
  void FollowMembers(const GroupsSeen& groups);

  Drivers& drivers_;
  const uint64_t node_id_;
  const Members members_;
  const std::shared_ptr<Seen> seen_;
  // Durations, counted in calls of Look:
  int uneven_ = 0;                           // How long leaders have been unbalanced.
  int rest_ = 0;                             // Until the next transfer is allowed.
  int calm_ = 0;                             // How long no transfer has been needed.
  int without_first_ = 0;                    // How long it has led while group 0 had no leader.
  int moves_ = 0;                            // Recent transfers (not a duration).
  std::map<uint32_t, int> moves_of_;         // The same, by group.
  std::map<uint32_t, int> changed_members_;  // By group: how long its members have differed.
};

}  // namespace assent::coordinator
