#include "base/health/cluster_state.h"

#include <algorithm>

namespace assent::health {
namespace {

void AddGroup(const v1::GetStatusReply& group, v1::GetStatusReply* sum) {
  sum->set_live_transactions(sum->live_transactions() + group.live_transactions());
  sum->set_unfinished_transactions(sum->unfinished_transactions() +
                                   group.unfinished_transactions());
  sum->set_heuristic_transactions(sum->heuristic_transactions() + group.heuristic_transactions());
  sum->set_last_backup_ms(std::min(sum->last_backup_ms(), group.last_backup_ms()));
  auto& all = *sum->mutable_resources();
  for (const v1::ResourceStatus& resource : group.resources()) {
    const auto same = std::find_if(all.begin(), all.end(),
                                   [&](const auto& one) { return one.name() == resource.name(); });
    if (same == all.end()) {
      *all.Add() = resource;
      continue;
    }
    same->set_agents(std::min(same->agents(), resource.agents()));
    same->set_pending_branches(same->pending_branches() + resource.pending_branches());
  }
}

}  // namespace

NodeState NodeStateOf(const v1::GetStatusReply& status, const std::string& address) {
  return {.node = status.node(),
          .address = address,
          .version = status.version(),
          .checks = {status.checks().begin(), status.checks().end()},
          .log = status.log()};
}

void SumGroups(const std::vector<GroupState>& groups, v1::GetStatusReply* status) {
  bool first = true;
  for (const GroupState& group : groups) {
    if (!group.status) continue;
    if (first) {
      status->clear_live_transactions();
      status->clear_unfinished_transactions();
      status->clear_heuristic_transactions();
      status->clear_resources();
      status->set_last_backup_ms(group.status->last_backup_ms());
      first = false;
    }
    AddGroup(*group.status, status);
  }
}

}  // namespace assent::health
