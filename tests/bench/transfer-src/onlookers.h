// A Prometheus and an open console, both in a hurry: what they cost those who work.
#pragma once

#include <thread>

#include "base/mutex.h"
#include "base/status.h"
#include "tests/bench/transfer-src/house.h"

namespace assent::bench {

// Until it ends, each second, reads the metrics of every program and what the console shows.
class Onlookers {
 public:
  explicit Onlookers(const House& house);
  ~Onlookers();

  // What went wrong first, if anything did.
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
