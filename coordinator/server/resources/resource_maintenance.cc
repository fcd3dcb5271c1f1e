#include "coordinator/server/resources/resource_maintenance.h"

#include <algorithm>
#include <utility>

namespace assent::coordinator {
namespace {

// nullopt if at least one agent answered.
std::optional<Refusal> WhyNobodyAnswered(const ExamineAnswer& answer) {
  if (!answer.examinations.empty() || answer.unasked.empty()) return std::nullopt;
  const UnaskedResource& one = answer.unasked.front();
  return Refusal{FailedPrecondition("resource '" + one.resource +
                                    "': " + (one.agent.empty() ? "" : "agent " + one.agent + ": ") +
                                    one.reason)};
}

// For the audit log.
std::string WhatWasFound(const ExamineAnswer& answer) {
  std::string found;
  for (const Examination& one : answer.examinations) {
    for (const checkup::Check& check : one.checks) {
      found += (found.empty() ? "" : "; ") + one.agent + ": " + check.found;
    }
  }
  return found;
}

}  // namespace

void ResourceMaintenance::Pause(PauseCall& call) {
  if (!node_.Ready()) {
    call.reply(node_.NotLeading());
    return;
  }
  const bool paused = node_.table().state().acts.FindPause(call.resource) != nullptr;
  if (!paused && !node_.HasResource(call.resource)) {
    // Group 0 is asked first, and knows the resources from before a further group was added.
    if (node_.table().group()->group == 0) return call.reply(node_.UnknownResource(call.resource));
  }
  if (paused == call.pause) {
    call.reply(PauseAnswer{});
    return;
  }
  if (!node_.KeepsActs()) {
    call.reply(Refusal{
        FailedPrecondition("resource " + call.resource +
                           ": pausing requires the audit log, which is disabled: set audit = true "
                           "on every node of the group, once all of them are upgraded")});
    return;
  }
  // The audit entry itself makes the change take effect.
  audit_.Begin(call.by, call.pause ? acts::Kind::kPause : acts::Kind::kResume, call.resource, "",
               [this, reply = std::move(call.reply)](std::optional<Refusal> no, uint64_t act) {
                 if (no) return reply(*std::move(no));
                 audit_.End({.number = act, .result = acts::kDone});
                 reply(PauseAnswer{});
               });
}

void ResourceMaintenance::Drain(DrainCall& call) {
  if (!node_.Ready()) {
    call.reply(node_.NotLeading());
    return;
  }
  AgentRegistry::Link* link = node_.agents().FindAgent(call.agent);
  if (link == nullptr) {
    call.reply(
        Refusal{NotFound("agent '" + call.agent +
                         "' is not connected: assentctl status lists the connected agents")});
    return;
  }
  if (auto no = audit_.WhyNot(call.by, acts::Kind::kDrainAgent)) {
    call.reply(*std::move(no));
    return;
  }
  const bool cancel = call.keep == Duration::zero();
  const uint64_t incarnation = link->hello.incarnation;
  if (node_.agents().IsDrained(*link, node_.now()) != cancel) {  // A repeated call.
    SetDrain(incarnation, call.keep);
    call.reply(LeftAt(call.agent));
    return;
  }
  audit_.Around<DrainCall>(call, acts::Kind::kDrainAgent, call.agent, cancel ? "--cancel" : "",
                           [this, incarnation](DrainCall& recorded) {
                             SetDrain(incarnation, recorded.keep);
                             recorded.reply(LeftAt(recorded.agent));
                           });
}

void ResourceMaintenance::SetDrain(uint64_t incarnation, Duration keep) {
  node_.agents().Drain(incarnation, node_.now() + keep);
  if (!node_.Has(LogFeature::kMaintenance)) return;
  node_.timers().Add(node_.now() + keep, [this] { ExpireDrains(); });
  const auto keep_ms = static_cast<uint64_t>(keep / std::chrono::milliseconds(1));
  const auto& drains = node_.table().state().maintenance.drains;
  if (drains.contains(incarnation) && drains.at(incarnation) == keep_ms) return;
  node_.Propose(AgentDrained{incarnation, keep_ms});
}

void ResourceMaintenance::ResumeDrains() {
  node_.agents().ClearDrains();  // Another leader may have cancelled them.
  for (const auto& [incarnation, keep_ms] : node_.table().state().maintenance.drains) {
    SetDrain(incarnation, std::chrono::milliseconds(keep_ms));
  }
}

void ResourceMaintenance::ExpireDrains() {
  if (!node_.Ready()) return;
  for (const auto& [incarnation, keep_ms] : node_.table().state().maintenance.drains) {
    if (node_.agents().IsDrained(incarnation, node_.now())) continue;
    node_.Propose(AgentDrained{.incarnation = incarnation});
  }
}

DrainAnswer ResourceMaintenance::LeftAt(const std::string& agent) {
  DrainAnswer left;
  const AgentRegistry::Link* link = node_.agents().FindAgent(agent);
  // After a leader change a branch's holder is unknown, so it may be this agent.
  const auto may_hold = [&](const FinishingTransactions::Transaction& finishing,
                            const Bqual& bqual) {
    const bool known = bqual.branch < finishing.holders.size() &&
                       !finishing.holders[bqual.branch].agent_id.empty();
    if (known) return finishing.holders[bqual.branch].agent_id == agent;
    return link != nullptr && link->Announces(bqual.resource);
  };
  for (const auto& [gtrid, live] : live_.all()) {
    left.live += static_cast<uint64_t>(
        std::count_if(live.holders.begin(), live.holders.end(),
                      [&](const BranchHolder& holder) { return holder.agent_id == agent; }));
  }
  for (const auto& [gtrid, finishing] : finishing_.all()) {
    for (const PhaseTwo::Branch& branch : finishing.core.branches()) {
      const bool pending = branch.phase == PhaseTwo::BranchPhase::kPending;
      if (pending && may_hold(finishing, branch.decided.bqual)) ++left.pending;
    }
  }
  return left;
}

// Without another agent, this one is also needed for the branches that applications hold.
bool ResourceMaintenance::Releases(const AgentRegistry::Link& link,
                                   const std::string& resource) const {
  if (!node_.Ready() || !link.Leaves(resource)) return false;
  const bool is_last = std::ranges::count(link.hello.configured, resource) > 0 &&
                       !node_.agents().HasStayingAgent(resource);
  const auto needs_it = [&](const std::vector<BranchHolder>& holders, const Bqual& bqual) {
    if (bqual.resource != resource) return false;
    return is_last ||
           (bqual.branch < holders.size() && holders[bqual.branch].agent_id == link.hello.agent_id);
  };
  for (const auto& [gtrid, live] : live_.all()) {
    for (const auto& branch : live.core->branches()) {
      if (needs_it(live.holders, branch.gid.bqual)) return false;
    }
  }
  for (const auto& [gtrid, finishing] : finishing_.all()) {
    for (const PhaseTwo::Branch& branch : finishing.core.branches()) {
      const bool pending = branch.phase == PhaseTwo::BranchPhase::kPending;
      if (pending && needs_it(finishing.holders, branch.decided.bqual)) return false;
    }
  }
  return true;
}

void ResourceMaintenance::Init(InitResourceCall& call) {
  if (!node_.Ready()) {
    call.reply(node_.NotLeading());
    return;
  }
  audit_.Begin(call.by, acts::Kind::kInitResource, call.resource, "",
               [this, resource = call.resource, reply = std::move(call.reply)](
                   std::optional<Refusal> no, uint64_t act) {
                 if (no) return reply(*std::move(no));
                 examinations_.MakeTables(resource, [this, act, reply](Answer<ExamineAnswer> told) {
                   const auto& answer = std::get<ExamineAnswer>(told);
                   std::optional<Refusal> nobody = WhyNobodyAnswered(answer);
                   audit_.End({.number = act,
                               .result = nobody ? nobody->status.message() : WhatWasFound(answer)});
                   if (nobody) return reply(*std::move(nobody));
                   reply(std::move(told));
                 });
               });
}

}  // namespace assent::coordinator
