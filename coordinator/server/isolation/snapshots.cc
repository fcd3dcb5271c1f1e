#include "coordinator/server/isolation/snapshots.h"

#include <algorithm>
#include <utility>

#include "coordinator/server/isolation/order_guards.h"
#include "coordinator/server/transactions/admission.h"
#include "coordinator/server/transactions/part_caller.h"

namespace assent::coordinator {

namespace {

Refusal RetrySnapshot(const std::string& why) {
  return {ResourceExhausted("cannot open the snapshot: " + why + "; retry"), Reason::kLimit, 100};
}

}  // namespace

std::optional<Refusal> Snapshots::Plan(const std::string& resource, Opening* opening) {
  if (!node_.HasResource(resource)) return node_.UnknownResource(resource);
  if (auto refusal = WhyNotIsolated(node_, resource)) return refusal;
  if (auto refusal = WhyNotNewBranch(node_, resource, nullptr)) return refusal;
  const size_t before = opening->awaited.size();
  for (const LinkId id : node_.agents().ServingLinks(resource)) {
    if (node_.agents().TakesBranches(*node_.agents().Find(id), resource, node_.now()))
      opening->awaited.emplace(id, resource);
  }
  if (opening->awaited.size() == before)
    return RetrySnapshot("no agent of resource " + resource + " is available");
  if (opening->awaited.size() <= kBranchesMax) return std::nullopt;
  return Refusal{
      InvalidArgument("a snapshot needs a branch at each agent of each resource, and at most " +
                      std::to_string(kBranchesMax) +
                      " are allowed: name fewer resources, or use `ask --consistent`")};
}

void Snapshots::Begin(BeginCall& call) {
  if (call.branches.empty() || !call.client_key.empty() || call.mode != Mode::kTwoPhase ||
      std::ranges::any_of(call.branches,
                          [](const auto& one) { return one.app_held.has_value(); })) {
    return call.reply(
        Refusal{InvalidArgument("isolation SNAPSHOT needs its resources in `branches`, and takes "
                                "no client_key, protocol or app-held branch")});
  }
  Opening opening{.call = call};
  CommitBarrier::Resources resources;
  for (const BranchAsked& branch : std::exchange(call.branches, {})) {
    if (!resources.insert(branch.resource).second) continue;
    if (auto refusal = Plan(branch.resource, &opening)) return call.reply(*std::move(refusal));
  }
  Answer<BeginAnswer> answer;
  call.reply = [&answer](Answer<BeginAnswer> given) { answer = std::move(given); };
  live_.Begin(call);
  call.reply = nullptr;
  if (std::holds_alternative<Refusal>(answer)) return opening.call.reply(std::move(answer));
  opening.answer = std::get<BeginAnswer>(std::move(answer));
  for (const BranchAsked& branch : opening.call.branches) {
    opening.answer.branches.push_back(
        {.resource = branch.resource, .kind = node_.KindOf(branch.resource)});
  }
  const Gtrid gtrid = opening.answer.gtrid;
  openings_.emplace(gtrid, std::move(opening));
  barriers_.Add({.at_rest = std::bind_front(&Snapshots::Open, this, gtrid),
                 .over = std::bind_front(&Snapshots::Finish, this, gtrid),
                 .resources = std::move(resources),
                 .snapshot = true});
}

void Snapshots::Open(const Gtrid& gtrid, std::function<void()> opened) {
  Opening& opening = openings_.at(gtrid);
  opening.opened = std::move(opened);
  if (!live_.IsActive(gtrid)) return std::exchange(opening.opened, nullptr)();
  const LiveTransaction& live = live_.all().at(gtrid);
  uint64_t request = UINT64_MAX;  // Agents count theirs from 1.
  for (const auto& [id, resource] : opening.awaited) {
    AgentRegistry::Link* link = node_.agents().Find(id);
    if (link == nullptr) {
      opening.failure = RetrySnapshot("an agent of resource " + resource + " has disconnected");
      return std::exchange(opening.opened, nullptr)();
    }
    const uint64_t holder = link->hello.incarnation;
    live_.Deliver(gtrid, Register{{holder, request--}, {resource, std::nullopt, holder}, {}}, id);
    link::BatchPart part{.gtrid = gtrid,
                         .gid = live.core->branches().back().gid,
                         .holder = link::HolderToken(holder, GlobalIsolation::kSnapshot),
                         .remaining = live.deadline - node_.now(),
                         .read_only = true};
    SetCaller(node_, opening.call, &part);
    link->gathered.batch_parts.push_back(std::move(part));
  }
}

void Snapshots::Take(LinkId from, const link::BatchPartDone& done) {
  const auto found = openings_.find(done.gtrid);
  if (found == openings_.end() || !found->second.opened) return;
  Opening& opening = found->second;
  const auto part = opening.awaited.find(from);
  if (part == opening.awaited.end()) return;
  opening.awaited.erase(part);
  const Status& status = done.refusal.status;
  if (!status.ok())
    opening.failure =
        status.code() == Code::kPermissionDenied ? done.refusal : RetrySnapshot(status.message());
  if (done.failure) opening.failure = RetrySnapshot(done.failure->message);
  if (opening.failure || opening.awaited.empty()) std::exchange(opening.opened, nullptr)();
}

void Snapshots::Finish(const Gtrid& gtrid, const CommitBarrier::Over& over) {
  Opening opening = std::move(openings_.extract(gtrid).mapped());
  std::optional<Refusal> refusal = opening.failure ? opening.failure : over.refusal;
  // The barrier failed only at its confirmation.
  if (over.refusal && !opening.failure && opening.awaited.empty() && node_.Ready())
    refusal = RetrySnapshot(over.refusal->status.message());
  if (opening.opened && node_.Ready()) {
    const AgentRegistry::Link* late = node_.agents().Find(opening.awaited.begin()->first);
    refusal = RetrySnapshot((late != nullptr ? "agent " + late->hello.agent_id : "an agent") +
                            " or its database did not answer in time");
  }
  if (!refusal && !live_.IsActive(gtrid)) refusal = RetrySnapshot("its transaction has ended");
  if (refusal) {
    live_.Deliver(gtrid, RollbackAsked{refusal->status.message()});
    return opening.call.reply(*std::move(refusal));
  }
  opening.answer.remaining = live_.all().at(gtrid).deadline - node_.now();
  opening.call.reply(std::move(opening.answer));
}

}  // namespace assent::coordinator
