// The calls on members, leadership and groups.
#pragma once

#include <set>

#include "base/clock.h"
#include "coordinator/core/group_records.h"
#include "coordinator/server/state/replies.h"
#include "txlog/decision_log.h"

namespace assent::coordinator {

// Who belongs to the group.
struct MembersCall {
  Reply<txlog::GroupProgress> reply;
};

// These members have said that they read the record set.
struct MembersRead {
  uint32_t record_set = 0;
  std::set<uint64_t> members{};
};

struct MembershipAnswer {};
struct ChangeCall {
  txlog::MembershipChange change;
  Reply<MembershipAnswer> reply;
  bool force = false;  // Also where too few voters would be left that answer.
  Operator by{};
};

// Lets live transactions end, for `drain` at most, and then hands the lead over.
struct TransferCall {
  uint64_t to = 0;  // 0: whoever is furthest.
  Duration drain{};
  Reply<MembershipAnswer> reply;
  Operator by{};
  bool spares_live = false;  // Not at all where some have not ended by then.
};

struct SetGroupsAnswer {};
struct SetGroupsCall {
  static constexpr Scope kScope = Scope::kFirstGroup;
  uint32_t count = 1;  // That are to begin transactions.
  Reply<SetGroupsAnswer> reply;
  Operator by{};
};

// As this node's copy of the log of group 0 has it.
struct LayoutTold {
  GroupLayout layout;
};

}  // namespace assent::coordinator
