// Keeps several groups of coordinators in order on one node, by the rules of group_upkeep.h.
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

  // Whether the log has members of its own. In etcd there are none, and a lead that is given up
  // goes to whichever coordinator is first.
  enum class Members : uint8_t { kOwn, kNone };

  // `drivers` must outlive this object.
  GroupKeeper(Drivers& drivers, uint64_t node_id, Members members);

  // Every kLook. Never blocks.
  void Look();

 private:
  // What the logs have told last, kept by whoever is to tell.
  struct Seen;

  void SpreadLeads(const GroupsSeen& groups);
  void GiveUpWithoutFirst(const GroupsSeen& groups);
  void FollowMembers(const GroupsSeen& groups);

  Drivers& drivers_;
  const uint64_t node_id_;
  const Members members_;
  const std::shared_ptr<Seen> seen_;
  // In looks:
  int uneven_ = 0;                    // For how long another spread of the leads would be better.
  int rest_ = 0;                      // Until the next lead may go.
  int calm_ = 0;                      // For how long there was none to give away.
  int without_first_ = 0;             // For how long it has led others, and group 0 had no leader.
  int moves_ = 0;                     // Lately; no number of looks.
  std::map<uint32_t, int> moves_of_;  // The same, by group.
  std::map<uint32_t, int> changed_members_;  // By group: for how long its members are others.
};

}  // namespace assent::coordinator
