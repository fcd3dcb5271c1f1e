#include "coordinator/server/driver/agent_reach.h"

#include <set>
#include <utility>

#include "base/log/log.h"

namespace assent::coordinator {

void AgentReach::Look() {
  Channels channels;
  std::set<uint64_t> unreached;
  for (uint32_t group = 0; group < drivers_.count(); ++group) {
    ReachWatch& watch = watches_.try_emplace(group, settings_.node_id).first->second;
    const std::optional<ReachTransfer> transfer = watch.Step(Sample(group, watch, &channels));
    unreached.merge(watch.Unreached());
    if (!transfer) continue;
    const char* reason = transfer->cause == ReachTransfer::Cause::kAgents
                             ? "the agents of some resource do not reach this node"
                             : "clients do not reach this node";
    LogWarning("lead_given_up", {{"group", group}, {"to", transfer->to}, {"reason", reason}});
    drivers_.Find(group)->TryPost(TransferCall{.to = settings_.names_successor ? transfer->to : 0,
                                               .drain = std::chrono::seconds(1),
                                               .reply = [](const Answer<MembershipAnswer>&) {}});
  }
  drivers_.SetUnreached(std::move(unreached));
}

ReachSample AgentReach::Sample(uint32_t group, const ReachWatch& watch, Channels* channels) const {
  Driver& driver = *drivers_.Find(group);
  // A follower's samples serve only the balancing of groups.
  if (drivers_.count() == 1 && driver.metrics().leading.value() == 0) return {};
  const auto progress = ProgressOfGroup(driver);
  if (!progress || progress->group.members.size() < 2) return {};
  ReachSample sample{.leader = progress->group.leader,
                     .own = {.redirected_calls = driver.metrics().redirected_calls.value()}};
  if (!watch.NeedsVoters(sample.leader)) return sample;
  for (const txlog::Member& member : progress->group.members) {
    if (!member.voter || member.id == settings_.node_id) continue;
    if (auto reach = ReachOf(member, group, channels)) sample.voters[member.id] = *std::move(reach);
  }
  // This node comes last, so that a client or agent seen elsewhere has had time to arrive here.
  const auto own = StatusOfGroup(driver);
  if (!own) return {};
  for (const AgentStatusView& agent : own->agents) {
    sample.own.resources.insert(agent.resources.begin(), agent.resources.end());
  }
  for (const Driver* each : drivers_.all())
    sample.client_calls += each->metrics().client_calls.value();
  return sample;
}

std::optional<NodeReach> AgentReach::ReachOf(const txlog::Member& member, uint32_t group,
                                             Channels* channels) const {
  const auto [entry, is_new] = channels->try_emplace(member.id);
  std::shared_ptr<grpc::Channel>& channel = entry->second;
  if (is_new) {
    if (const Result<DialNode> dial = settings_.dialer(); dial.ok())
      channel = (*dial)(member.address);
  }
  if (channel == nullptr) return std::nullopt;
  const auto status = StatusOfMember(channel, member, group);
  if (!status.ok()) {
    channel.reset();
    return std::nullopt;
  }
  NodeReach reach{.redirected_calls = status->redirected_calls(),
                  .uptime = std::chrono::milliseconds(status->uptime_ms())};
  for (const v1::AgentStatus& agent : status->agents()) {
    reach.resources.insert(agent.resources().begin(), agent.resources().end());
  }
  return reach;
}

}  // namespace assent::coordinator
