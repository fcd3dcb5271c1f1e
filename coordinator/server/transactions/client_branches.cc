#include "coordinator/server/transactions/client_branches.h"

#include "base/failpoint.h"
#include "coordinator/server/transactions/admission.h"

namespace assent::coordinator {
namespace {

std::optional<Refusal> WhyNotAdded(Node& node, const LiveTransaction& transaction,
                                   const BranchAsked& asked) {
  const CommitProtocol& core = *transaction.core;
  if (transaction.isolation == GlobalIsolation::kSnapshot) {
    return Refusal{InvalidArgument("transaction " + ToString(core.gtrid()) +
                                   " is a snapshot, which has no app-held branches: read through "
                                   "the agents")};
  }
  if (core.mode() != Mode::kTwoPhase) return RefusalOf(RegistrationRefusal::kAppHeld, core.gtrid());
  if (auto refusal = WhyNotBranch(node, asked)) return refusal;
  return WhyNotPromoted(node, asked.resource, asked.app_held, transaction.isolation);
}

// A retry has a greater age, and may follow the branch's release.
bool IsSameRequest(const CommitProtocol::Branch& known, const NewBranch& asked) {
  if (!known.app_held || !asked.app_held) return false;
  AppHeld retried = *asked.app_held;
  retried.named = known.app_held->named;
  if (known.app_held->released) retried.finisher = Finisher::kAgent;
  retried.released = known.app_held->released;
  return known.gid.bqual.resource == asked.resource && retried == *known.app_held;
}

}  // namespace

BegunBranch Describe(const Node& node, const BranchAsked& asked) {
  BegunBranch branch{.resource = asked.resource,
                     .kind = node.KindOf(asked.resource),
                     .app_held = asked.app_held.has_value(),
                     .mark = asked.mark};
  if (!asked.app_held) return branch;
  branch.left_to_agent = asked.app_held->finisher == Finisher::kAgent;
  if (const ServedResource* served = node.agents().AsServed(asked.resource)) {
    branch.served = *served;
    branch.served.outbox = node.HasOutbox(asked.resource);
    if (asked.app_held->promoted) branch.local_name = asked.app_held->local_name;
  }
  const ResourceHistory* history = node.table().state().histories.Find(asked.resource);
  branch.verified =
      history != nullptr && !asked.mark.run.empty() && asked.mark.run == history->generation.run;
  const AgentRegistry::Replication replication = node.agents().ReplicationOf(asked.resource);
  branch.session_positions = replication.session_positions;
  // The run becomes part of a statement, and an agent has sent it.
  if (history != nullptr && history::IsRun(history->generation.run)) {
    branch.proof = replication.proof;
    branch.run = history->generation.run;
  }
  return branch;
}

Answer<AddBranchAnswer> AddBranch(Node& node, LiveTransactions& live, const AddBranchCall& call) {
  const LiveTransaction& transaction = live.all().at(call.gtrid);
  const CommitProtocol& core = *transaction.core;
  Register event{.id = {.open_id = call.open_id},
                 .branch = {.resource = call.branch.resource,
                            .app_held = node.AppHeldOf(call.branch.app_held)}};
  if (event.branch.app_held) event.branch.app_held->join = call.join_id;
  if (core.RegisteredAs(event.id) == nullptr) {
    if (auto refusal = WhyNotAdded(node, transaction, call.branch)) return *std::move(refusal);
    live.Deliver(call.gtrid, event);
  }
  const Gid* gid = core.RegisteredAs(event.id);
  if (gid == nullptr) return RefusalOf(RegistrationRefusal::kTooManyBranches, call.gtrid);
  const CommitProtocol::Branch* registered = core.Newest(*gid);
  if (registered == nullptr || !IsSameRequest(*registered, event.branch)) {
    return Refusal{
        FailedPrecondition("open_id '" + call.open_id + "' of transaction " + ToString(call.gtrid) +
                           " was used for another branch or attempt: give each its own"),
        Reason::kSequenceGap};
  }
  AddBranchAnswer answer{.branch = Describe(node, call.branch),
                         .remaining = transaction.deadline - node.now(),
                         .isolation = transaction.isolation};
  answer.branch.gid = *gid;
  if (!call.join_id.empty()) answer.branch.left_to_agent = true;
  ASSENT_FAILPOINT("coord.register.before_reply");
  return answer;
}

}  // namespace assent::coordinator
