// A resource manager that counts and times the operations of another one.
#pragma once

#include <memory>

#include "adapters/resource_manager.h"
#include "participant-agent/server/state/agent_metrics.h"

namespace assent::agent {

// `metrics` must outlive the returned manager and its sessions. Every virtual function in
// resource_manager.h is forwarded; a new one must also be added here.
std::unique_ptr<adapters::ResourceManager> Measured(
    std::unique_ptr<adapters::ResourceManager> manager, ResourceMetrics& metrics);

}  // namespace assent::agent
