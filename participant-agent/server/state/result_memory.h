// Limits the total memory of large results until they are sent. Small results always pass.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <string_view>
#include <utility>

namespace assent::agent {

inline constexpr std::string_view kNoResultMemory =
    "other clients' large results have exhausted the agent's result memory: retry, or select less "
    "data";

// Thread-safe. Outlives its shares.
class ResultMemory {
 public:
  // Held for as long as the result is in memory.
  using Share = std::shared_ptr<void>;

  static constexpr size_t kMost = size_t{384} << 20;
  static constexpr size_t kSmall = 64 << 10;
  // A result is held as the adapter's values or the reply, as a copy for retries, and as gRPC's
  // bytes.
  static constexpr size_t kCopies = 3;

  // False: there is no room for it. A small result takes no share.
  bool Take(size_t bytes, Share* share) {
    if (bytes <= kSmall) return true;
    const size_t cost = bytes * kCopies;
    if (used_.fetch_add(cost) + cost > kMost) {
      used_ -= cost;
      return false;
    }
    // The caller's existing share is held until the new share is released.
    *share = Share(this, [this, cost, before = std::move(*share)](void*) { used_ -= cost; });
    return true;
  }
  size_t used() const { return used_; }

 private:
  std::atomic<size_t> used_{0};
};

}  // namespace assent::agent
