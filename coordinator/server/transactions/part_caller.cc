#include "coordinator/server/transactions/part_caller.h"

namespace assent::coordinator {

void SetCaller(const Node& node, const BeginCall& call, link::BatchPart* part) {
  part->client = call.from;
  if (call.permit.identity() != nullptr) {
    part->identities = call.permit.identity()->names;
    part->serial = call.permit.identity()->serial;
  }
  if (const auto policy = call.permit.has_policy() ? node.limits().guard->active() : nullptr)
    part->token = policy->tokens.Of(part->gtrid);
}

}  // namespace assent::coordinator
