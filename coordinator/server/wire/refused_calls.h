// Refusals on the wire, and their count by reason.
#pragma once

#include <array>
#include "assent/v1/common.pb.h"
#include "base/metrics/counter.h"
#include "base/rpc/status.h"
#include "coordinator/server/state/replies.h"

namespace assent::coordinator {

struct RefusedCalls {
  // Clients' calls and agents' links share the counters.
  static RefusedCalls& OfProcess() {
    static RefusedCalls calls;
    return calls;
  }
  static const Refusal& Count(const Refusal& refusal) {
    OfProcess().by_reason[static_cast<size_t>(refusal.reason)].Add();
    return refusal;
  }

  std::array<metrics::Counter, v1::Reason_ARRAYSIZE> by_reason;
};

inline v1::ErrorDetail DetailOf(const Refusal& refusal) {
  v1::ErrorDetail detail;
  detail.set_reason(static_cast<v1::Reason>(refusal.reason));
  detail.set_retry_delay_ms(refusal.retry_delay_ms);
  detail.set_gtrid(refusal.gtrid);
  detail.set_leader(refusal.leader);
  return detail;
}

inline grpc::Status ToGrpc(const Refusal& refusal) {
  return rpc::ToGrpc(refusal.status, DetailOf(refusal));
}

}  // namespace assent::coordinator
