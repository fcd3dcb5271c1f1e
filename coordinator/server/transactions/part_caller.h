// Lets an agent authorize an Open that the coordinator sends for a client.
#pragma once

#include "coordinator/server/state/node.h"
#include "coordinator/server/transactions/messages.h"

namespace assent::coordinator {

void SetCaller(const Node& node, const BeginCall& call, link::BatchPart* part);

}  // namespace assent::coordinator
