#include "coordinator/server/outbox/seals.h"

#include <algorithm>

#include "base/mutant.h"
#include "coordinator/server/transactions/admission.h"

namespace assent::coordinator {

using link::SealState;

link::SealAnswer Seals::Answer(const link::SealQuestion& question) {
  link::SealAnswer answer{.resource = question.resource};
  if (question.gtrids.empty()) answer.unready = WhyUnready(question.resource);
  bool awaits_application = false;
  for (const Gtrid& gtrid : question.gtrids) {
    answer.transactions.push_back({gtrid, StateOf(gtrid)});
    const auto* finishing = finishing_.Find(gtrid);
    awaits_application |= finishing != nullptr && finishing->core.AwaitsApplication();
  }
  // An idle application reports its commits late.
  if (awaits_application) unreported_.Check({question.resource});
  return answer;
}

// kFinished is final, so even a deposed leader may give it. Relays ask again after the others.
SealState Seals::StateOf(const Gtrid& gtrid) const {
  if (!node_.Ready() || live_.contains(gtrid)) return SealState::kPending;
  if (node_.table().FindStrays(gtrid) != nullptr || finishing_.HasUnappliedHeuristic(gtrid)) {
    return SealState::kInDoubt;
  }
  if (const auto* finishing = finishing_.Find(gtrid)) {
    const PhaseTwo& core = finishing->core;
    if (!core.commits() || core.HasHeuristic()) return SealState::kInDoubt;
    return core.AllDone() || MutantOn(Mutant::kSealEndsAtDecision) ? SealState::kFinished
                                                                   : SealState::kPending;
  }
  switch (node_.RecordedOutcome(gtrid)) {
    case ClientAnswer::kCommitted:
      return node_.table().LoggedStateOf(gtrid) == DecisionTable::LoggedState::kUnfinished
                 ? SealState::kPending
                 : SealState::kFinished;
    case ClientAnswer::kRetry:
    case ClientAnswer::kPending:
      return SealState::kPending;
    case ClientAnswer::kAborted:
    case ClientAnswer::kExpired:  // It may have been aborted.
    case ClientAnswer::kUnknown:
    case ClientAnswer::kForeign:
    case ClientAnswer::kNeverIssued:
      break;
  }
  return SealState::kInDoubt;
}

std::string Seals::WhyUnready(const std::string& resource) {
  if (!node_.Ready()) return "a leader is being elected";
  // No coordinator that omits seals can read a log with this record set.
  if (!node_.Has(LogFeature::kHistory)) {
    return "every coordinator must be upgraded and reachable first";
  }
  // Later leaders then seal too, whichever agents they have heard from.
  const CatalogResource* logged = node_.table().state().catalog.Find(resource);
  if (logged == nullptr || !logged->outbox) return "the leader has not logged the outbox yet";
  if (const AgentRegistry::Link* link = ProbeUnsealing(resource)) {
    return WhyUnsealed(node_, *link, resource)->status.message();
  }
  const Position first =
      sealed_from_.try_emplace(resource, Position{node_.term(), node_.next_seq()}).first->second;
  const auto on_resource = [&](const auto& branch) {
    return branch.gid.bqual.resource == resource;
  };
  for (const auto& [gtrid, live] : live_.all()) {
    if (PositionOf(gtrid) < first && std::ranges::any_of(live.core->branches(), on_resource)) {
      return "transaction " + ToString(gtrid) + " may lack a seal, and has to end first";
    }
  }
  return "";
}

void Seals::AgentConnected(const AgentHello& hello) {
  for (const ServedResource& served : hello.resources) {
    if (node_.HasOutbox(served.name)) {
      ProbeUnsealing(served.name);
    } else {
      sealed_from_.erase(served.name);
    }
  }
}

const AgentRegistry::Link* Seals::ProbeUnsealing(const std::string& resource) {
  const AgentRegistry::Link* unsealing = nullptr;
  for (const LinkId id : node_.agents().AnnouncingLinks(resource)) {
    AgentRegistry::Link& link = *node_.agents().Find(id);
    if (link.Seals(resource)) continue;
    link.gathered.probes.push_back(resource);
    unsealing = &link;
  }
  return unsealing;
}

}  // namespace assent::coordinator
