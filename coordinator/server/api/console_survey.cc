#include "coordinator/server/api/console_survey.h"

#include <algorithm>
#include <chrono>
#include <future>

#include "base/check.h"
#include "coordinator/server/api/caller.h"
#include "http-api/forward.h"

namespace assent::coordinator {

grpc::Status AskedNode::Ask(const std::string& method, const google::protobuf::Message& request,
                            google::protobuf::Message* reply) const {
  // The page has to show within two seconds that a leader is gone.
  constexpr std::chrono::milliseconds kAnswerMax{700};
  if (channel == nullptr) return {grpc::UNAVAILABLE, "no leader is reachable"};
  const auto* described =
      google::protobuf::DescriptorPool::generated_pool()->FindMethodByName("assent.v1." + method);
  ASSENT_CHECK(described != nullptr);
  http_api::Forward call(channel);
  if (group != 0) call.PassMetadata(kGroupHeader, std::to_string(group));
  if (in_process)
    call.PassMetadata(rpc::kIdentityKey, rpc::ForwardedIdentity({.this_process = true}));
  call.EndBy(std::chrono::system_clock::now() + kAnswerMax);
  return call.Ask(*described, request, reply);
}

ConsoleSurvey::Seen ConsoleSurvey::Take(const v1::GetStatusReply& status) {
  Seen seen;
  seen.leaders.resize(std::max(status.groups(), 1u));
  std::vector<std::future<health::GroupState>> groups;
  for (uint32_t group = 0; group < seen.leaders.size(); ++group) {
    groups.push_back(std::async(group == 0 ? std::launch::deferred : std::launch::async,
                                &ConsoleSurvey::AskGroup, this, group, &seen.leaders[group]));
  }
  for (auto& group : groups) seen.cluster.groups.push_back(group.get());

  seen.cluster.nodes.push_back(health::NodeStateOf(status, ""));
  const auto& members = seen.cluster.groups.front().members;
  if (!members || dial_ == nullptr) return seen;
  std::vector<std::future<health::NodeState>> nodes;
  for (const v1::Member& member : members->members()) {
    if (!member.reachable() || member.address().empty() ||
        std::to_string(member.id()) == status.node())
      continue;
    nodes.push_back(
        std::async(std::launch::async, &ConsoleSurvey::AskNode, this, member.address()));
  }
  for (auto& node : nodes) seen.cluster.nodes.push_back(node.get());
  return seen;
}

health::GroupState ConsoleSurvey::AskGroup(uint32_t group, AskedNode* leader) {
  AskedNode asked{own_, group, /*in_process=*/true};
  v1::ListMembersReply members;
  const auto list = [&] {
    return asked.Ask("AdminService.ListMembers", v1::ListMembersRequest(), &members).ok();
  };
  const bool listed = list();
  for (const v1::Member& member : members.members()) {
    if (member.leader() && member.id() != members.node())
      asked = {ChannelTo(member.address()), group};
  }
  health::GroupState state{.group = group};
  v1::GetStatusReply status;
  if (!asked.Ask("AdminService.GetStatus", v1::GetStatusRequest(), &status).ok() ||
      !status.leader())
    return state;
  state.status = std::move(status);
  if (asked.channel == own_ ? listed : list()) state.members = std::move(members);
  *leader = asked;
  return state;
}

health::NodeState ConsoleSurvey::AskNode(const std::string& address) {
  v1::GetStatusReply status;
  const AskedNode node{.channel = ChannelTo(address)};
  if (!node.Ask("AdminService.GetStatus", v1::GetStatusRequest(), &status).ok()) status.Clear();
  return health::NodeStateOf(status, address);
}

std::shared_ptr<http_api::ClosableChannel> ConsoleSurvey::ChannelTo(const std::string& address) {
  constexpr size_t kChannelsMax = 64;  // Replaced nodes leave their addresses behind.
  if (address.empty() || dial_ == nullptr) return nullptr;
  MutexLock lock(mutex_);
  if (channels_.size() > kChannelsMax) channels_.clear();
  auto& channel = channels_[address];
  if (channel == nullptr) channel = std::make_shared<http_api::ClosableChannel>(dial_(address));
  return channel;
}

}  // namespace assent::coordinator
