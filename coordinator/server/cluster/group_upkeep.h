// Pure functions that plan the maintenance of multiple groups: they spread leaders evenly over the
// nodes and keep each group's membership equal to that of group 0.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "txlog/decision_log.h"

namespace assent::coordinator {

// This node's view of each group, by group number.
using GroupsSeen = std::map<uint32_t, txlog::GroupProgress>;

// Transfers leadership of `group` to node `to`.
struct LeadMove {
  uint32_t group = 0;
  uint64_t to = 0;

  bool operator==(const LeadMove&) const = default;
};

// The leadership that `self` should transfer, if any. To avoid oscillation, only a node that leads
// the most groups transfers, and only to one that leads at least two fewer. `must_be_near` also
// requires the target to be nearly caught up, which etcd does not report. No leadership
// moves to an `avoided` node.
std::optional<LeadMove> NextMove(uint64_t self, const GroupsSeen& groups, bool must_be_near = true,
                                 const std::set<uint64_t>& avoided = {});

// Transfers for all groups that `self` leads while it knows no leader of group 0. The node may have
// been removed from the cluster without notice, and all communication between groups passes through
// group 0.
std::vector<LeadMove> MovesWithoutFirst(uint64_t self, const GroupsSeen& groups);

// The next change that aligns the members of a group led by `self` with those of group 0.
std::optional<txlog::MembershipChange> NextChange(uint64_t self, const txlog::Group& first,
                                                  const txlog::GroupProgress& own);

}  // namespace assent::coordinator
