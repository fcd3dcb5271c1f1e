// The records of a cluster that has several groups of coordinators (docs/internals/protocols.md,
// "Several groups").
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <vector>

#include "base/ids.h"

namespace assent::coordinator {

// Adds groups to the cluster, formed by the same nodes. Logged only by group 0, so that all nodes
// start them identically.
struct MoreGroups {
  struct Member {
    uint64_t id = 0;
    std::string peer_address;
    std::string address;

    bool operator==(const Member&) const = default;
  };
  uint32_t count = 0;           // The new total, including group 0.
  std::vector<Member> members;  // The initial members of the new groups.
  // The groups were restored together with group 0: either their first member has them, or the
  // restore was interrupted.
  bool restored = false;

  bool operator==(const MoreGroups&) const = default;
};

// From here on transactions begin in the first `count` groups, and the others are retired. Only in
// the log of group 0.
struct OpenGroups {
  uint32_t count = 1;
};

// Each MoreGroups or OpenGroups record creates the next layout.
struct GroupLayout {
  uint64_t number = 0;  // 0: the cluster has one group, and never had more.
  uint32_t count = 1;
  uint32_t open = 1;

  bool operator==(const GroupLayout&) const = default;
};

// From here on this group begins no transaction with an idempotency key that `layout` assigns to
// another group.
struct KeysMoved {
  GroupLayout layout;
  // The moved keys whose transactions were live and may still commit. Sorted.
  std::vector<std::string> in_use{};

  bool operator==(const KeysMoved&) const = default;
};

// Identifies one commit barrier that group 0 requests of all groups. Later ids are greater.
struct BarrierId {
  uint64_t term = 0;  // Of group 0.
  uint64_t number = 0;

  auto operator<=>(const BarrierId&) const = default;
};

// A message from this group's leader to another group's, which reads it from its local replica of
// this log. It changes no table. It may be read twice, or missed if a snapshot covers it.
struct GroupNote {
  // See assent.v1.GroupNote.Kind for the meanings.
  enum class Kind : uint8_t {
    kWatch = 1,
    kOver = 2,
    kDeadlock = 3,
    kHold = 4,
    kHeld = 5,
    kRelease = 6,
    kWasHeld = 7,
    kNotHeld = 8,
    kHowOld = 9,
    kAges = 10,
  };

  Kind kind = Kind::kWatch;
  std::vector<Gtrid> gtrids{};  // kDeadlock: the victim; twice if it waits for itself.
  BarrierId hold{};
  std::string resource{};
  std::string message{};
  std::vector<uint64_t> ages_us{};  // kAges: one for each of `gtrids`.

  bool operator==(const GroupNote&) const = default;
};

}  // namespace assent::coordinator
