#include "coordinator/server/cluster/group_count.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/log/log.h"

namespace assent::coordinator {

void GroupCount::Raise() {
  if (node_.limits().groups > node_.table().groups() && changing_in_ != node_.term()) {
    Propose(node_.limits().groups);
  }
}

std::optional<Refusal> GroupCount::WhyNot(const SetGroupsCall& call) const {
  if (!node_.Ready()) return node_.NotLeading();
  if (node_.table().groups() > 1) return std::nullopt;
  return Refusal{FailedPrecondition(
      "the cluster has one group of coordinators, and a node of an older version would stop at the "
      "log record that adds groups: set groups = " +
      std::to_string(std::max(call.count, 2u)) + " on every node (docs/operations/scaling.md)")};
}

void GroupCount::Set(SetGroupsCall& call) {
  // Check before writing the audit entry, which an older node could not read either.
  if (auto refusal = WhyNot(call)) return call.reply(*std::move(refusal));
  const GroupLayout& layout = node_.table().state().layout;
  audit_.Around<SetGroupsCall>(
      call, acts::Kind::kSetGroups, std::to_string(call.count),
      std::to_string(layout.open) + " open of " + std::to_string(layout.count),
      [this](SetGroupsCall& recorded) { SetAudited(recorded); });
}

void GroupCount::SetAudited(SetGroupsCall& call) {
  if (auto refusal = WhyNot(call)) return call.reply(*std::move(refusal));
  if (call.count == node_.table().state().layout.open) return call.reply(SetGroupsAnswer{});
  if (changing_in_ == node_.term()) {
    return call.reply(
        Refusal{FailedPrecondition("the number of groups is already being changed: retry")});
  }
  waiting_ = std::move(call.reply);
  Propose(call.count);
}

void GroupCount::Propose(uint32_t count) {
  changing_in_ = node_.term();
  if (count <= node_.table().groups()) {
    return node_.Propose(OpenGroups{.count = count}, [this] { Refused(); });
  }
  MoreGroups more{.count = count};
  for (const txlog::Member& member : node_.group().members) {
    if (!member.voter) continue;
    more.members.push_back(
        {.id = member.id, .peer_address = member.peer_address, .address = member.address});
  }
  node_.Propose(more, [this] { Refused(); });
}

void GroupCount::Applied() {
  changing_in_ = 0;
  if (node_.table().groups() == 1) return;
  const DecisionTable::State& state = node_.table().state();
  LogInfo("groups", {{"count", state.layout.count}, {"open", state.layout.open}});
  tell_({.first = *state.group, .more = state.more_groups, .layout = state.layout});
  if (waiting_) std::exchange(waiting_, nullptr)(SetGroupsAnswer{});
}

void GroupCount::Refused() {
  changing_in_ = 0;
  if (!waiting_) return;
  std::exchange(waiting_, nullptr)(
      Refusal{Unavailable("the log refused the record, and nothing was done: retry")});
}

void GroupCount::OnLeadershipLost(const Refusal& why) {
  if (waiting_) std::exchange(waiting_, nullptr)(why);
}

}  // namespace assent::coordinator
