#include "coordinator/server/cluster/group_upkeep.h"

#include <algorithm>

namespace assent::coordinator {
namespace {

// The largest lag, in entries, at which a member can quickly take over or be promoted.
constexpr txlog::Index kNear = 1'000;

const txlog::Member* Find(const std::vector<txlog::Member>& members, uint64_t id) {
  const auto it = std::ranges::find(members, id, &txlog::Member::id);
  return it == members.end() ? nullptr : &*it;
}

bool IsNear(const txlog::GroupProgress& group, uint64_t id) {
  return std::ranges::any_of(group.members, [&](const txlog::MemberProgress& one) {
    return one.member.id == id && one.reachable && one.match_index > 0 &&
           one.match_index + kNear >= group.last_index;
  });
}

}  // namespace

std::optional<LeadMove> NextMove(uint64_t self, const GroupsSeen& groups, bool must_be_near,
                                 const std::set<uint64_t>& avoided) {
  if (!must_be_near && !avoided.empty()) return std::nullopt;  // On etcd, any node may take over.
  std::map<uint64_t, int> leads;                               // By voter.
  for (const auto& [number, seen] : groups) {
    if (seen.group.leader == 0) return std::nullopt;  // An election is in progress.
    for (const txlog::Member& member : seen.group.members) {
      if (member.voter) leads.try_emplace(member.id, 0);
    }
    ++leads[seen.group.leader];
  }
  const int own = leads[self];
  for (const auto& [node, count] : leads) {
    if (count > own || (count == own && node < self)) return std::nullopt;
  }
  std::optional<LeadMove> best;
  int fewest = own - 1;  // The target must lead fewer groups than this.
  for (const auto& [number, seen] : groups) {
    if (seen.group.leader != self) continue;
    for (const txlog::Member& member : seen.group.members) {
      if (!member.voter || leads[member.id] >= fewest || avoided.contains(member.id)) continue;
      // A member missing from group 0 is about to leave this group too.
      if (Find(groups.at(0).group.members, member.id) == nullptr) continue;
      if (must_be_near && !IsNear(seen, member.id)) continue;
      fewest = leads[member.id];
      best = {number, member.id};
    }
  }
  return best;
}

std::vector<LeadMove> MovesWithoutFirst(uint64_t self, const GroupsSeen& groups) {
  const txlog::Group& first = groups.at(0).group;
  std::vector<LeadMove> moves;
  for (const auto& [number, seen] : groups) {
    if (first.leader != 0 || seen.group.leader != self) continue;
    uint64_t to = 0;
    for (const txlog::Member& member : seen.group.members) {
      if (!member.voter || member.id == self || !IsNear(seen, member.id)) continue;
      // Pick the next higher id, so that every member is tried eventually.
      if (to == 0 || member.id - self < to - self) to = member.id;
    }
    if (to != 0) moves.push_back({number, to});
  }
  return moves;
}

std::optional<txlog::MembershipChange> NextChange(uint64_t self, const txlog::Group& first,
                                                  const txlog::GroupProgress& own) {
  using Kind = txlog::MembershipChange::Kind;
  if (own.group.leader != self || first.members.empty()) return std::nullopt;
  // A sole voter must find a successor, however stale its view of group 0 is.
  const bool alone = std::ranges::count(own.group.members, true, &txlog::Member::voter) == 1;
  if (first.leader == 0 && !alone) {
    const txlog::Member* here = Find(own.group.members, self);
    // Group 0 sends nothing to a removed node, and no other node can act for this group.
    if (here == nullptr || Find(first.members, self) != nullptr) return std::nullopt;
    return txlog::MembershipChange{Kind::kRemove, *here};
  }
  bool awaited = false;  // A voter has to be added first.
  for (const txlog::Member& member : first.members) {
    const txlog::Member* here = Find(own.group.members, member.id);
    if (here == nullptr) {
      txlog::MembershipChange change{.kind = Kind::kAddLearner, .member = member};
      change.member.voter = false;
      return change;
    }
    if (!member.voter || here->voter) continue;
    if (IsNear(own, member.id)) return txlog::MembershipChange{Kind::kPromote, member};
    awaited = true;
  }
  if (awaited || first.leader == 0) return std::nullopt;
  for (const txlog::Member& member : own.group.members) {
    if (Find(first.members, member.id) == nullptr) {
      return txlog::MembershipChange{Kind::kRemove, member};
    }
  }
  return std::nullopt;
}

}  // namespace assent::coordinator
