// Runs a ReplicaCheck for each of ConnectOptions::watched_replicas. Each has a thread, so that an
// unreachable replica delays nothing else.
#pragma once

#include <optional>
#include <thread>
#include <vector>

#include "adapters/resource_manager.h"
#include "base/mutex.h"

namespace assent::adapters::mysql {

class ReplicaWatch {
 public:
  ~ReplicaWatch();

  // Call it at most once.
  void Start(const ConnectOptions& options);
  // Thread-safe.
  std::vector<Finding> Findings() const;

 private:
  // Stores a result, and waits until the next check is due. Returns false to stop.
  bool Publish(size_t replica, std::optional<Finding> finding);

  mutable Mutex mutex_;
  CondVar stopped_;
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::vector<std::optional<Finding>> findings_ GUARDED_BY(mutex_);
  std::vector<std::thread> threads_;
};

}  // namespace assent::adapters::mysql
