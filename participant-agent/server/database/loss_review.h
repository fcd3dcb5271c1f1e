// Rechecks recent commits after a possible failover, on its own thread. A promoted server may lack
// branches of ended transactions, which nothing else would detect.
#pragma once

#include <cstddef>
#include <deque>
#include <string>
#include <thread>

#include "adapters/resource_manager.h"
#include "base/mutex.h"
#include "participant-agent/server/state/events.h"

namespace assent::agent {

// Commits are kept in memory only and are lost on restart. Thread-safe.
class LossReview {
 public:
  // Logs replicate in order, so a server with the latest commits also has the earlier ones.
  static constexpr size_t kCountMax = 1'000;

  LossReview(std::string resource, adapters::ResourceManager& manager, EventInbox& driver);
  ~LossReview();  // Waits for the running query.

  void Committed(const Gid& gid, const adapters::Evidence& evidence) EXCLUDES(mutex_);
  // Checks all recorded commits, retrying with backoff until the database responds. Missing
  // branches are reported once, in BranchesMissing.
  void LookSoon() EXCLUDES(mutex_);
  void Stop() EXCLUDES(mutex_);

 private:
  void Run() EXCLUDES(mutex_);
  // Returns false if the query failed.
  bool Look() EXCLUDES(mutex_);

  const std::string resource_;
  adapters::ResourceManager& manager_;
  EventInbox& driver_;
  Mutex mutex_;
  CondVar changed_;
  bool due_ GUARDED_BY(mutex_) = false;
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::deque<adapters::InspectedBranch> committed_ GUARDED_BY(mutex_);  // Oldest first.
  std::thread thread_;
};

}  // namespace assent::agent
