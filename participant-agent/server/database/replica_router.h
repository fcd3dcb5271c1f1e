// A resource manager that routes reads that tolerate lag to replicas: read-only branches that are
// not serializable, and snapshots that do not require the primary. Everything else goes to the
// primary, as do these reads while no replica is available.
#pragma once

#include <memory>

#include "adapters/resource_manager.h"
#include "participant-agent/server/database/replica_set.h"

namespace assent::agent {

// The returned manager must outlive its sessions and snapshots. A work session always connects to
// the primary, and keeps a connection to each replica it has used. Its SessionId is empty while its
// branch is on a replica. Every virtual function of ResourceManager and WorkSession is forwarded; a
// new one must also be added here.
std::unique_ptr<adapters::ResourceManager> WithReplicas(
    std::unique_ptr<adapters::ResourceManager> primary, std::unique_ptr<ReplicaSet> replicas);

}  // namespace assent::agent
