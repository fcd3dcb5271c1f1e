#include "adapters/mysql/crash/replica_watch.h"

#include <chrono>
#include <utility>

#include "adapters/mysql/crash/replica_check.h"

namespace assent::adapters::mysql {

ReplicaWatch::~ReplicaWatch() {
  {
    MutexLock lock(mutex_);
    stopping_ = true;
    stopped_.NotifyAll();
  }
  for (std::thread& thread : threads_) thread.join();
}

void ReplicaWatch::Start(const ConnectOptions& options) {
  MutexLock lock(mutex_);
  findings_.resize(options.watched_replicas.size());
  for (size_t i = 0; i < findings_.size(); ++i) {
    threads_.emplace_back([this, options, i] {
      ReplicaCheck check(options, options.watched_replicas[i]);
      while (Publish(i, check.Run())) {
      }
    });
  }
}

bool ReplicaWatch::Publish(size_t replica, std::optional<Finding> finding) {
  constexpr std::chrono::milliseconds kInterval{500};
  constexpr std::chrono::milliseconds kAfterFailure{2'000};
  const bool failed = finding && !finding->urgent;
  const auto until = std::chrono::steady_clock::now() + (failed ? kAfterFailure : kInterval);
  MutexLock lock(mutex_);
  findings_[replica] = std::move(finding);
  while (!stopping_ && stopped_.WaitUntil(mutex_, until)) {
  }
  return !stopping_;
}

std::vector<Finding> ReplicaWatch::Findings() const {
  MutexLock lock(mutex_);
  std::vector<Finding> findings;
  for (const std::optional<Finding>& finding : findings_) {
    if (finding) findings.push_back(*finding);
  }
  return findings;
}

}  // namespace assent::adapters::mysql
