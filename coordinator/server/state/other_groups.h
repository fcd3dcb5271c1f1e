// A driver's interface to the other coordinator groups on its node.
#pragma once

#include <cstdint>

#include "coordinator/server/state/left_keys.h"

namespace assent::coordinator {

// A note that the local replica of another group has applied.
struct NoteHeard {
  uint32_t group = 0;
  Term term = 0;  // Of its entry.
  GroupNote note;
};

// Thread-safe; never blocks.
class OtherGroups {
 public:
  virtual ~OtherGroups() = default;
  // Delivers the note to its recipient groups that are open on this node.
  virtual void Pass(const NoteHeard& heard) = 0;
  // Null: that group is not open here yet.
  virtual const LeftKeys* KeysLeftIn(uint32_t group) const = 0;
};

}  // namespace assent::coordinator
