#include "coordinator/server/resources/catalog_keeper.h"

#include <algorithm>
#include <utility>

#include "coordinator/server/audit/found_text.h"

namespace assent::coordinator {

void CatalogKeeper::GoOn() {
  auto& unrecorded = node_.agents().unrecorded().resources;
  if (unrecorded.empty() || node_.now() < due_ || !node_.Has(LogFeature::kCatalog)) return;
  std::erase_if(unrecorded, [this](const auto& one) {
    return node_.table().state().catalog.Covers(one.second);
  });
  due_ = node_.now() + node_.limits().resend;
  if (unrecorded.empty() || !node_.Ready()) return;
  for (const auto& [name, resource] : unrecorded) {
    node_.Propose(CatalogChange{.resource = resource});
  }
  node_.timers().Add(due_);  // The log may refuse.
}

void CatalogKeeper::CountAgents() {
  for (const auto& [name, resource] : node_.Resources()) {
    node_.metrics().agents_of.Of(name).Set(node_.agents().AgentsOf(name));
  }
}

void CatalogKeeper::OnLeadershipGained() {
  due_ = {};
  // The snapshot of an older version has no other trace of a resource whose agent is down.
  if (!node_.table().state().catalog.resources.empty()) return;
  for (const auto& [name, reason] : InUse()) node_.agents().unrecorded().Add({.name = name});
}

void CatalogKeeper::List(ResourcesCall& call) const {
  if (!node_.Ready()) return call.reply(node_.NotLeading());
  ResourcesAnswer answer{.incomplete = node_.WhyCatalogIncomplete()};
  for (auto& [name, resource] : node_.Resources()) {
    answer.resources.push_back({.entry = std::move(resource)});
    for (const LinkId id : node_.agents().ServingLinks(name)) {
      answer.resources.back().connected.push_back(node_.agents().Find(id)->hello.agent_id);
    }
  }
  call.reply(std::move(answer));
}

std::map<std::string, std::string> CatalogKeeper::InUse() const {
  std::map<std::string, std::string> reasons;
  const auto note = [&](const Gtrid& gtrid, const Bqual& bqual) {
    std::string& reason = reasons[bqual.resource];
    if (reason.empty())
      reason = "transaction " + ToString(gtrid) + " has a branch there: see `assentctl show`";
  };
  const DecisionTable::State& state = node_.table().state();
  for (const auto& [gtrid, entry] : state.unfinished) {
    for (const DecidedBranch& branch : entry.decision.branches) note(gtrid, branch.bqual);
  }
  for (const auto& [gtrid, entry] : state.begun) {
    for (const QuorumVoter& voter : entry.begin.voters) note(gtrid, voter.bqual);
  }
  for (const auto& [gtrid, strays] : state.strays) {
    for (const Heuristic& stray : strays) note(gtrid, stray.gid.bqual);
  }
  for (const auto& [name, loss] : state.histories.losses)
    reasons.emplace(name, "it may have lost commits: see `assentctl resource torn`");
  for (const auto& [name, act] : state.acts.paused)
    reasons.emplace(name, "it is paused: resume it");
  return reasons;
}

std::optional<Refusal> CatalogKeeper::WhyNot(const CatalogCall& call) const {
  if (!node_.Ready()) return node_.NotLeading();
  if (proposed_)
    return Refusal{FailedPrecondition("another change of the catalog is in progress: retry")};
  if (call.change.kind == CatalogChange::Kind::kConfirm) {
    for (const auto& [name, resource] : node_.agents().unrecorded().resources) {
      if (node_.table().state().catalog.Covers(resource)) continue;
      return Refusal{FailedPrecondition("resource " + name + " is not in the log yet: retry")};
    }
    return std::nullopt;
  }
  const std::string& name = call.change.resource.name;
  const std::set<std::string>& agents = call.change.resource.agents;
  const CatalogResource* entry = node_.table().state().catalog.Find(name);
  if (entry == nullptr) return node_.UnknownResource(name);
  const std::string subject = "resource " + name + ": ";
  if (!std::ranges::includes(entry->agents, agents)) {
    return Refusal{NotFound(subject + "it has no agent '" + *agents.begin() +
                            "'; see `assentctl resource list`")};
  }
  for (const auto& [id, link] : node_.agents().links()) {
    if (!agents.empty() && !agents.contains(link.hello.agent_id)) continue;
    if (!link.Serves(name) && std::ranges::count(link.hello.configured, name) == 0) continue;
    return Refusal{FailedPrecondition(
        subject + "agent " + link.hello.agent_id +
        " is connected and has it in its configuration: remove it there, or stop the agent")};
  }
  if (call.force) return std::nullopt;
  std::string reason = agents.empty() ? InUse()[name] : "";
  const DecisionTable::State& state = node_.table().state();
  if (reason.empty() &&
      (!state.strays.empty() || state.catalog.unconfirmed || !state.older.empty())) {
    reason =
        "the group was restored or has heuristic outcomes, and the agent's journal may hold the "
        "only evidence of a commit: start the agent and resolve all transactions first";
  }
  if (reason.empty()) return std::nullopt;
  return Refusal{FailedPrecondition(subject + reason + ". Use --force to remove it anyway")};
}

void CatalogKeeper::Change(CatalogCall& call) {
  if (!node_.Ready()) return call.reply(node_.NotLeading());
  // An older node could not read the audit entry either.
  if (!node_.Has(LogFeature::kCatalog))
    return call.reply(Refusal{FailedPrecondition(kCatalogNotStored)});
  const CatalogResource& resource = call.change.resource;
  const bool confirm = call.change.kind == CatalogChange::Kind::kConfirm;
  std::string found = resource.agents.empty() ? "" : "only agent " + *resource.agents.begin();
  if (confirm) {
    for (const auto& [name, entry] : node_.Resources()) found += (found.empty() ? "" : ", ") + name;
  }
  audit_.Around<CatalogCall>(
      call, confirm ? acts::Kind::kConfirmResources : acts::Kind::kRemoveResource,
      confirm ? "catalog" : resource.name, WithForce(call.force, found),
      [this](CatalogCall& recorded) {
        if (auto refusal = WhyNot(recorded)) return recorded.reply(*std::move(refusal));
        proposed_ = std::move(recorded);
        node_.Propose(proposed_->change, [this] {
          Fail({Unavailable("the log refused the record, and nothing was done: retry")});
        });
      });
}

void CatalogKeeper::Applied(const CatalogChange& change) {
  if (change.kind != CatalogChange::Kind::kAdd) node_.agents().Removed(change);
  if (const std::string& name = change.resource.name; !name.empty()) {
    constexpr int64_t kNoSeries = -1;
    node_.metrics().agents_of.Of(name).Set(node_.HasResource(name) ? node_.agents().AgentsOf(name)
                                                                   : kNoSeries);
  }
  if (!proposed_ || proposed_->change != change) return;
  std::exchange(proposed_, std::nullopt)->reply(CatalogAnswer{});
}

void CatalogKeeper::Fail(const Refusal& why) {
  if (const auto call = std::exchange(proposed_, std::nullopt)) call->reply(why);
}

}  // namespace assent::coordinator
