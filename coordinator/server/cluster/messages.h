// The calls on members, leadership and groups.
#pragma once

#include <set>

#include "base/clock.h"
#include "coordinator/core/group_records.h"
#include "coordinator/server/state/replies.h"
#include "txlog/decision_log.h"

namespace assent::coordinator {

struct MembersCall {
  Reply<txlog::GroupProgress> reply;
};

// These members have confirmed that they can read the record set.
struct MembersRead {
  uint32_t record_set = 0;
  std::set<uint64_t> members{};
};

struct MembershipAnswer {};
struct ChangeCall {
  txlog::MembershipChange change;
  Reply<MembershipAnswer> reply;
  bool force = false;  // Even if too few reachable voters would remain.
  Operator by{};
};

// Waits up to `drain` for live transactions to end, then transfers leadership.
struct TransferCall {
  uint64_t to = 0;  // 0: the most up-to-date member.
  Duration drain{};
  Reply<MembershipAnswer> reply;
  Operator by{};
  bool spares_live = false;  // Give up if transactions outlast the drain.
};

struct SetGroupsAnswer {};
struct SetGroupsCall {
  static constexpr Scope kScope = Scope::kFirstGroup;
  uint32_t count = 1;  // Groups that accept new transactions.
  Reply<SetGroupsAnswer> reply;
  Operator by{};
};

// The layout according to this node's replica of group 0.
struct LayoutTold {
  GroupLayout layout;
};

}  // namespace assent::coordinator
