// The access checks of the agent's entry point. Those that need a branch's state are in the driver.
#pragma once

#include "participant-agent/server/api/admission.h"

namespace assent::agent {

access::Rule RuleFor(const AgentCall& call);

// Checks the grant for the call's resource and its token, and attaches the caller to `event`, which
// was made from `call`.
Status CheckGrants(const AgentCall& call, Participant by, Event& event);

}  // namespace assent::agent
