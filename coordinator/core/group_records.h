// The records of a cluster that has several groups of coordinators (docs/internals/protocols.md,
// "Several groups").
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <vector>

#include "base/ids.h"

namespace assent::coordinator {

// The cluster has further groups from here on, which the same nodes form. Only in the log of group
// 0, so that all nodes begin them alike.
struct MoreGroups {
  struct Member {
    uint64_t id = 0;
    std::string peer_address;
    std::string address;

    bool operator==(const Member&) const = default;
  };
  uint32_t count = 0;           // So many there are now, group 0 among them.
  std::vector<Member> members;  // With which the new ones begin.
  // They were restored together with group 0: their first member has them, or the restore was cut
  // short.
  bool restored = false;

  bool operator==(const MoreGroups&) const = default;
};

// From here on transactions begin in the first `count` groups, and the others are retired. Only in
// the log of group 0.
struct OpenGroups {
  uint32_t count = 1;
};

// Each MoreGroups and OpenGroups makes the next one.
struct GroupLayout {
  uint64_t number = 0;  // 0: the cluster has one group, and never had more.
  uint32_t count = 1;
  uint32_t open = 1;

  bool operator==(const GroupLayout&) const = default;
};

// From here on this group begins no transaction with a client key that `layout` gives to another.
struct KeysMoved {
  GroupLayout layout;
  // Such keys whose transactions were alive, and may still commit. Sorted.
  std::vector<std::string> in_use{};

  bool operator==(const KeysMoved&) const = default;
};

// One time that group 0 has all groups hold their decisions back. Later ones are greater.
struct HoldId {
  uint64_t term = 0;  // Of group 0.
  uint64_t number = 0;

  auto operator<=>(const HoldId&) const = default;
};

// What the leader of this group tells that of another, whose node reads it in its copy of this log.
// It changes no table, and may be read twice or, behind a snapshot, not at all.
struct GroupNote {
  // As assent.v1.GroupNote.Kind, which says what each means.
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
  HoldId hold{};
  std::string resource{};
  std::string message{};
  std::vector<uint64_t> ages_us{};  // kAges: one for each of `gtrids`.

  bool operator==(const GroupNote&) const = default;
};

}  // namespace assent::coordinator
