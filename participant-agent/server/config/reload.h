// The part of a reloaded configuration that a running agent can apply.
#pragma once

#include "participant-agent/server/config/options.h"

namespace assent::agent {

// Returns `running` with the resources, destinations and services of `fresh`. A table whose change
// needs a restart is logged, and keeps its running values.
Options Reloaded(Options running, const Options& fresh);

}  // namespace assent::agent
