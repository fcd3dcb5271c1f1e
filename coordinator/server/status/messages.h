// The status of one group.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/acts/act.h"
#include "base/clock.h"
#include "coordinator/core/types.h"
#include "coordinator/server/state/replies.h"

namespace assent::coordinator {

struct AgentStatusView {
  std::string agent_id;
  std::string peer;
  std::string version;
  Duration connected{};
  std::vector<std::string> resources;
  bool drained = false;
};
struct AgentTroubleView {
  std::string agent_id;
  std::string problem;
};
struct ResourceStatusView {
  std::string name;
  std::string kind;
  std::string identity;
  std::string server;
  uint32_t agents = 0;
  uint64_t pending_branches = 0;
  std::optional<acts::Act> paused{};  // By whom, and why.
  std::vector<AgentTroubleView> troubles{};
  Duration oldest_pending{};
  Duration oldest_undecided{};
  std::vector<std::string> absent_agents{};
  // As in v1::ResourceStatus.
  uint64_t generation = 0;
  std::vector<AgentTroubleView> refused{};
  std::vector<std::string> standby_agents{};
  std::string loss{};
  bool loss_proven = false;
  std::string unchecked{};
  std::vector<std::string> agent_addresses{};
  std::string failing{};
};
struct StatusAnswer {
  std::string cluster;
  std::string cluster_uuid;
  uint32_t group = 0;
  uint64_t incarnation = 0;
  Term term = 0;
  bool leader = false;
  uint64_t applied_index = 0;
  std::vector<AgentStatusView> agents;
  std::vector<ResourceStatusView> resources;
  uint64_t live = 0;
  uint64_t unfinished = 0;
  uint64_t heuristic = 0;
  bool retired = false;
  uint32_t groups = 1;  // As its log has it.
  std::string catalog_incomplete{};
  bool catalog_awaits_upgrade = false;
  uint64_t last_backup_ms = 0;
  uint64_t redirected_calls = 0;
};
struct StatusCall {
  Reply<StatusAnswer> reply;
};

// Needs no driver, so that it also works while the driver is stalled.
struct MetricsCall {
  static constexpr Scope kScope = Scope::kFirstGroup;
};

}  // namespace assent::coordinator
