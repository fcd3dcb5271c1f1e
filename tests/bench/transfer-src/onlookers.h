// Simulates Prometheus and an open console that poll frequently, to measure their overhead.
#pragma once

#include <thread>

#include "base/mutex.h"
#include "base/status.h"
#include "tests/bench/transfer-src/house.h"

namespace assent::bench {

// Reads every program's metrics and the console's data each second, until it is destroyed.
class Onlookers {
 public:
  explicit Onlookers(const House& house);
  ~Onlookers();

  // The first error, if any.
  Status trouble() const EXCLUDES(mutex_);

 private:
  void Run() EXCLUDES(mutex_);
  Status Look() const;

  const House& house_;
  mutable Mutex mutex_;
  CondVar changed_;
  bool stopping_ GUARDED_BY(mutex_) = false;
  Status trouble_ GUARDED_BY(mutex_);
  std::thread thread_;
};

}  // namespace assent::bench
