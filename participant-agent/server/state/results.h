// The results of one call's statements, in the form that its caller gets: made by the thread of the
// session, so that the driver need not look at rows.
#pragma once

#include <cstddef>
#include <vector>

#include "assent/v1/branch_service.pb.h"

namespace assent::agent {

// The results of one call, together. More is refused like a single result that is too large; the
// replies to come must fit into a message that clients accept.
inline constexpr size_t kReplyBytesMax = 12 << 20;

struct Results {
  std::vector<v1::StatementResult> statements;
};

}  // namespace assent::agent
