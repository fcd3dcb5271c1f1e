// The call that reads the audit log, and the result of an audited action.
#pragma once

#include <string>
#include <vector>

#include "base/acts/act.h"
#include "coordinator/server/state/replies.h"

namespace assent::coordinator {

struct ActsAnswer {
  std::vector<acts::Act> acts;  // Newest first.
  bool more = false;
  bool audit = false;
  std::string before;  // The chain hash preceding the oldest entry.
};
struct ActsCall {
  uint32_t limit = 100;
  uint64_t before = 0;  // 0: from the newest.
  Reply<ActsAnswer> reply;
};

// The result of an operator action.
struct ActEnded {
  uint64_t number = 0;
  std::string result;
  // Never truncate: text that exceeds one entry continues in the next.
  bool whole = false;
};

}  // namespace assent::coordinator
