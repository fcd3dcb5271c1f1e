// Starts and removes resources while the agent runs.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "participant-agent/server/driver/lock_monitor.h"
#include "participant-agent/server/driver/session_monitor.h"

namespace assent::agent {

class ResourceChanges {
 public:
  // Destroys a stopped database on another thread, and then posts ResourceClosed.
  using Closer = std::function<void(const std::string& resource, std::unique_ptr<Database>)>;

  ResourceChanges(const Journal& journal, const Clock& clock, DedupLog& log,
                  Coordinators& coordinators, Resources& resources, BranchTable& branches,
                  LockMonitor& locks, HealthReporter& health, SessionMonitor& sessions)
      : journal_(journal),
        clock_(clock),
        log_(log),
        coordinators_(coordinators),
        resources_(resources),
        branches_(branches),
        locks_(locks),
        health_(health),
        sessions_(sessions) {}

  void CloseWith(Closer closer) { close_ = std::move(closer); }

  // Starts the configured resources that are not running. Requires a pinned cluster.
  void Start();
  void On(ResourcesConfigured& event);
  void On(const ResourceClosed& event);
  // Applies the leader's view of the policy's grants.
  void OnNewLeader(const Peer& peer);
  void Released(const Peer& leader, const std::string& name);
  // Removes the leaving resources that every leader has released, and that have no branch left.
  void Tick(MonotonicTime now);

 private:
  struct Removal {
    std::set<uint32_t> released;  // By the leaders of these groups.
    MonotonicTime released_at;    // By the last one.
  };

  // Empty if the resource can be removed.
  std::string WhyNeeded(Resource& resource, MonotonicTime now);
  void Remove(Resource& resource);

  const Journal& journal_;
  const Clock& clock_;
  DedupLog& log_;
  Coordinators& coordinators_;
  Resources& resources_;
  BranchTable& branches_;
  LockMonitor& locks_;
  HealthReporter& health_;
  SessionMonitor& sessions_;
  Closer close_;
  std::map<std::string, Removal> removals_;  // By resource.
  MonotonicTime due_;
};

}  // namespace assent::agent
