// What a driver can reach of the other groups of coordinators that its node is a member of.
#pragma once

#include <cstdint>

#include "coordinator/server/state/left_keys.h"

namespace assent::coordinator {

// This node's copy of another group's log has applied it.
struct NoteHeard {
  uint32_t group = 0;
  Term term = 0;  // Of its entry.
  GroupNote note;
};

// Thread-safe; never blocks.
class OtherGroups {
 public:
  virtual ~OtherGroups() = default;
  // To the drivers that it is meant for, as far as they are open here.
  virtual void Pass(const NoteHeard& heard) = 0;
  // Null: that group is not open here yet.
  virtual const LeftKeys* KeysLeftIn(uint32_t group) const = 0;
};

}  // namespace assent::coordinator
