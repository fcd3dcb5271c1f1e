// Calls that were refused, counted by reason.
#pragma once

#include <array>

#include "assent/v1/common.pb.h"
#include "base/metrics/counter.h"

namespace assent::coordinator {

struct RefusedCalls {
  // Of all services of this process: a refusal is counted where it is put into a message, which
  // knows of no server.
  static RefusedCalls& OfProcess() {
    static RefusedCalls calls;
    return calls;
  }

  std::array<metrics::Counter, v1::Reason_ARRAYSIZE> by_reason;
};

}  // namespace assent::coordinator
