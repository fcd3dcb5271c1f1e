// What keeps several groups of coordinators in order on their nodes: their leaders are spread
// evenly, and each has the members that group 0 has. Pure: looks at what the logs tell.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "txlog/decision_log.h"

namespace assent::coordinator {

// By the number of the group, as this node's log of each tells.
using GroupsSeen = std::map<uint32_t, txlog::GroupProgress>;

// The lead of `group` goes to node `to`.
struct LeadMove {
  uint32_t group = 0;
  uint64_t to = 0;

  bool operator==(const LeadMove&) const = default;
};

// What node `self` should hand over, if anything. Only who leads most does, and only to a node that
// leads at least two less, so that no lead ever goes back and forth. `must_be_near`: and has nearly
// all of the log, which etcd does not tell.
std::optional<LeadMove> NextMove(uint64_t self, const GroupsSeen& groups, bool must_be_near = true);

// The further groups that `self` leads, and who could take each over, while it knows of no leader
// of group 0. It may have been removed from the cluster and never be told, and all that groups have
// to hear of each other comes through group 0.
std::vector<LeadMove> MovesWithoutFirst(uint64_t self, const GroupsSeen& groups);

// The next step that brings the members of a group that `self` leads to those of group 0.
std::optional<txlog::MembershipChange> NextChange(uint64_t self, const txlog::Group& first,
                                                  const txlog::GroupProgress& own);

}  // namespace assent::coordinator
