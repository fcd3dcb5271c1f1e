// Reads the lock waits of databases with slow statements, for the leader's deadlock detection.
#pragma once

#include "participant-agent/core/lock_watch.h"
#include "participant-agent/server/driver/branch_table.h"

namespace assent::agent {

class LockMonitor {
 public:
  LockMonitor(const Options& options, const Clock& clock, DedupLog& log, Timers& timers,
              Coordinators& coordinators, Resources& resources, BranchTable& branches,
              uint64_t seed)
      : options_(options),
        clock_(clock),
        log_(log),
        timers_(timers),
        coordinators_(coordinators),
        resources_(resources),
        branches_(branches),
        seed_(seed) {
    for (const ResourceOptions& one : options.resources) Add(one.name);
  }

  // Does nothing for a known resource.
  void Add(const std::string& resource) {
    if (watches_.try_emplace(resource, seed_).second) ++seed_;
  }
  void Remove(const Resource& resource) {
    slow_.erase(&resource);
    watches_.erase(resource.name());
  }

  // Returns when it must be called again.
  MonotonicTime Tick(MonotonicTime now);
  void Ask(link::LocksAsked asked, uint32_t group);
  void On(LocksRead& event);
  void OnNewLeader(const std::string& resource) { watches_.at(resource).LeaderConnected(); }
  // Cancels the waiting statement of a deadlock victim on an application's session.
  void EndWait(Resource& resource, const std::string& connection_id, const Gtrid& gtrid);

 private:
  MonotonicTime FindLongWork(MonotonicTime now);
  LockWatch::Owners OwnersOf(const Resource& resource) const;

  const Options& options_;
  const Clock& clock_;
  DedupLog& log_;
  Timers& timers_;
  Coordinators& coordinators_;
  Resources& resources_;
  BranchTable& branches_;
  uint64_t seed_;                             // Of the next watch.
  std::map<std::string, LockWatch> watches_;  // By resource.
  std::set<const Resource*> slow_;            // Resources with a slow statement.
  MonotonicTime long_work_due_;               // The next call of FindLongWork.
};

}  // namespace assent::agent
