// The calls that one version of the policy has denied on this server.
#pragma once

#include <vector>

#include "base/metrics/counter.h"
#include "base/mutex.h"
#include "base/types/access_report.h"

namespace assent::access {

// Thread-safe.
class Denials {
 public:
  static constexpr size_t kListedMax = 200;
  // So that one caller cannot hide the others.
  static constexpr size_t kListedPerCallerMax = 40;

  // `total` must outlive this object.
  explicit Denials(metrics::Counter& total) : total_(total) {}

  // Returns whether it is a new entry of the list.
  bool Add(const Denial& denial) EXCLUDES(mutex_);
  void CopyTo(Report* report) const EXCLUDES(mutex_);

 private:
  metrics::Counter& total_;
  mutable Mutex mutex_;
  std::vector<Denial> listed_ GUARDED_BY(mutex_);
  uint64_t unlisted_ GUARDED_BY(mutex_) = 0;
};

}  // namespace assent::access
