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

// In memory: an agent that starts knows of none. Thread-safe.
class LossReview {
 public:
  // A server that has the last of them has those before, since logs are received in order.
  static constexpr size_t kCountMax = 1'000;

  LossReview(std::string resource, adapters::ResourceManager& manager, EventInbox& driver);
  ~LossReview();  // Lets the question that runs end.

  void Committed(const Gid& gid, const adapters::Evidence& evidence) EXCLUDES(mutex_);
  // Asks the database about all of them, ever more seldom until it answers. BranchesMissing follows
  // if it lacks any; those are told once.
  void LookSoon() EXCLUDES(mutex_);
  void Stop() EXCLUDES(mutex_);

 private:
  void Run() EXCLUDES(mutex_);
  // False: it could not be asked.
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
