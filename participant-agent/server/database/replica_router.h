// A resource manager that sends what only reads, and need not see the last commits, to read
// replicas: branches that are opened read-only and not serializable, and snapshots that need not be
// the primary's. All else goes to the primary, and so do these while no replica takes them.
#pragma once

#include <memory>

#include "adapters/resource_manager.h"
#include "participant-agent/server/database/replica_set.h"

namespace assent::agent {

// The answer must outlive its sessions and snapshots. A session of work has its connection to the
// primary from the start, and keeps one to each replica that it has read on. Its SessionId is empty
// while its branch is on a replica. Every virtual function of ResourceManager and WorkSession is
// passed on; one that is added there must be added here.
std::unique_ptr<adapters::ResourceManager> WithReplicas(
    std::unique_ptr<adapters::ResourceManager> primary, std::unique_ptr<ReplicaSet> replicas);

}  // namespace assent::agent
