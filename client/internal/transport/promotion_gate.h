// Keeps promotions from holding every pooled connection while no coordinator answers
// (docs/internals/promotion.md, rule 3).
#pragma once

#include <atomic>

#include "base/status.h"

namespace assent::client::internal {

// Thread-safe.
class PromotionGate {
 public:
  // Returns the status of `begin`. During an outage, only one caller at a time runs it.
  template <typename Begin>
  Status Pass(Begin begin) {
    const bool probes = outage_;
    if (probes && probing_.exchange(true)) {
      return Unavailable(
          "the transaction can't be promoted, because no coordinator answered the last attempt; "
          "retry later");
    }
    Status status = begin();
    outage_ = status.code() == Code::kUnavailable || status.code() == Code::kDeadlineExceeded;
    if (probes) probing_ = false;
    return status;
  }

 private:
  std::atomic<bool> outage_ = false;
  std::atomic<bool> probing_ = false;
};

}  // namespace assent::client::internal
