// A resource manager that backs off after a refused login (wrong password, missing privilege).
// Attempts during the backoff fail with the last error.
#pragma once

#include <memory>

#include "adapters/resource_manager.h"
#include "participant-agent/core/retry_pause.h"

namespace assent::agent {

// Classifies an error: the database is unreachable, or an administrator must act.
Trouble TroubleOf(adapters::Cause cause);
Trouble TroubleOf(const Status& status);

// A successful probe opens the gate at once; probes themselves always go through.
std::unique_ptr<adapters::ResourceManager> Gated(
    std::unique_ptr<adapters::ResourceManager> manager);

}  // namespace assent::agent
