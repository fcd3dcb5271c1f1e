#include "base/health/assess.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

namespace assent::health {
namespace {

using Findings = std::vector<Finding>;

constexpr uint64_t kSlowMs = 300;
constexpr uint64_t kStuckMs = 10'000;
constexpr uint64_t kUndecidedMs = 60'000;  // The default transaction timeout.
constexpr uint64_t kHourMs = 3'600'000;
constexpr uint64_t kBackupMs = 26 * kHourMs;  // A daily backup may run late.

constexpr char kNodeRemedy[] =
    "start it, or check its host and network: docs/operations/runbook.md, \"A node is down\"";

uint64_t AgeOf(uint64_t at_ms, const v1::GetStatusReply& status) {
  return at_ms == 0 ? 0 : std::max(status.clock_ms(), at_ms) - at_ms;
}

std::string NodeName(const std::string& id, const std::string& address) {
  return "node " + id + (address.empty() ? "" : " at " + address);
}

void AssessAgents(const v1::ResourceStatus& resource, Findings& out) {
  const std::string& name = resource.name();
  // An agent that reports an error is connected, even though it may not serve the resource.
  if (resource.agents() == 0 && resource.troubles().empty() && resource.refused().empty()) {
    out.push_back({kNoAgent, name, name + ": no agent serves it",
                   "start an agent that is configured for it; until then its prepared branches are "
                   "unknown. If one is running, see assentctl doctor " +
                       name});
    return;
  }
  for (const v1::AgentTrouble& trouble : resource.troubles()) {
    out.push_back({kResourceProblem, name,
                   name + ", by agent " + trouble.agent_id() + ": " + trouble.problem(),
                   "assentctl doctor " + name + " tests the database and names the remedy"});
  }
  for (const std::string& agent : resource.absent_agents()) {
    out.push_back({kAgentAbsent, name, "agent " + agent + " of " + name + " is not connected",
                   "start it; if it is retired, run assentctl resource remove " + name +
                       " --agent " + agent});
  }
}

void AssessHistory(const v1::ResourceStatus& resource, Findings& out) {
  const std::string& name = resource.name();
  for (const v1::AgentTrouble& agent : resource.refused()) {
    out.push_back({kServerRefused, name,
                   "agent " + agent.agent_id() + " of " + name + " is refused: " + agent.problem(),
                   "stop that agent or correct its address; only if its server is to replace the "
                   "resource's data, run assentctl resource accept " +
                       name + " --agent " + agent.agent_id()});
  }
  if (!resource.loss().empty()) {
    out.push_back({resource.loss_proven() ? kCommitsLost : kCommitsUnproven, name,
                   name + (resource.loss_proven() ? " has" : " may have") +
                       " lost commits: " + resource.loss(),
                   "assentctl resource torn " + name +
                       " lists the transactions; after checking "
                       "them, run assentctl resource clear " +
                       name});
  }
  // Otherwise another finding names the cause.
  if (!resource.unchecked().empty() && resource.agents() > 0 && resource.troubles().empty()) {
    out.push_back({kHistoryUnchecked, name,
                   name + " is not known to have all its commits: " + resource.unchecked(),
                   "assentctl doctor " + name});
  }
}

void AssessBranches(const v1::ResourceStatus& resource, Findings& out) {
  const std::string& name = resource.name();
  if (!resource.failing().empty()) {
    out.push_back({kResourceFailing, name,
                   "every recent transaction that used " + name + " has aborted, the last by " +
                       resource.failing(),
                   "read the applications' errors, and run assentctl doctor " + name});
  }
  if (const uint64_t age = resource.oldest_pending_ms(); age >= kSlowMs) {
    out.push_back({age >= kStuckMs ? kBranchStuck : kBranchSlow, name,
                   "branches are in doubt on " + name + " and hold their locks",
                   "assentctl in-doubt list --resource " + name, age});
  }
  if (const uint64_t age = resource.oldest_undecided_ms(); age > kUndecidedMs) {
    out.push_back({kBranchUndecided, name, name + " has an old branch of an undecided transaction",
                   "assentctl list shows the transaction, and assentctl rollback aborts it", age});
  }
}

void AssessMaintenance(const v1::GetStatusReply& status, Findings& out) {
  for (const v1::ResourceStatus& resource : status.resources()) {
    if (resource.paused_by().empty()) continue;
    const std::string& name = resource.name();
    const std::string reason =
        resource.pause_reason().empty() ? "" : ": " + resource.pause_reason();
    const uint64_t age = AgeOf(resource.paused_at_ms(), status);
    out.push_back({age >= kHourMs ? kPausedLong : kPaused, name,
                   name + " is paused by " + resource.paused_by() + reason,
                   "assentctl resume " + name, age});
  }
  for (const v1::AgentStatus& agent : status.agents()) {
    if (!agent.drained()) continue;
    for (const std::string& name : agent.resources()) {
      out.push_back(
          {kAgentDrained, name,
           "agent " + agent.agent_id() + " is drained and accepts no new branches on " + name,
           "restart it, or run assentctl drain agent " + agent.agent_id() + " --cancel"});
    }
  }
  if (const uint64_t age = AgeOf(status.last_backup_ms(), status); age >= kBackupMs) {
    out.push_back({kBackupOld, "", "the last backup of the decision log is more than a day old",
                   "check the job that runs assentctl backup", age});
  }
}

bool IsDown(const v1::Member& member) {
  // A standby on etcd has no peer address, and is listed only while it runs.
  return !member.reachable() && !member.leader() && !member.peer_address().empty();
}

void AssessMembers(const GroupState& group, Findings& out) {
  if (!group.members || group.members->node() != group.members->leader()) {
    out.push_back({kMembersUnknown, "", "the leader did not report which nodes are up",
                   "assentctl member list"});
    return;
  }
  for (const v1::Member& member : group.members->members()) {
    if (!IsDown(member)) continue;
    const std::string id = std::to_string(member.id());
    out.push_back({member.voter() ? kNodeDown : kLearnerDown, id,
                   NodeName(id, member.address()) + " is not responding to the leader",
                   kNodeRemedy});
  }
}

Findings AssessGroup(const GroupState& group) {
  if (!group.status) {
    return {{kNoLeader, "", "no leader is reachable; without one, no transaction can commit",
             "see docs/operations/runbook.md, \"No transaction can commit\" and \"A majority is "
             "permanently "
             "lost\""},
            {kStateUnknown, "", "the state of transactions, databases and agents is unknown",
             "prepared branches may hold locks until a leader is elected; do not resolve them "
             "manually"}};
  }
  const v1::GetStatusReply& status = *group.status;
  Findings out;
  if (status.readable_record_set() == 0) {
    out.push_back({kOldVersion, "",
                   "the leader runs an older version: drains, branch ages, backups and databases "
                   "without an agent are unknown",
                   "upgrade the coordinators"});
  }
  if (!status.catalog_incomplete().empty()) {
    // Only the end of the upgrade clears this, and an upgrade may wait for exit code 0 between
    // nodes.
    out.push_back({status.catalog_awaits_upgrade() ? kOldVersion : kCatalogIncomplete, "",
                   status.catalog_incomplete(), "assentctl resource list"});
  }
  if (status.heuristic_transactions() > 0) {
    out.push_back({kHeuristicOutcome, "", "heuristic outcomes need an operator",
                   "assentctl list --state heuristic"});
  }
  AssessMembers(group, out);
  for (const v1::ResourceStatus& resource : status.resources()) {
    AssessAgents(resource, out);
    AssessHistory(resource, out);
    AssessBranches(resource, out);
  }
  const bool untracked = std::ranges::any_of(status.resources(), [](const auto& resource) {
    return resource.agents() > 0 && resource.generation() == 0;
  });
  if (untracked && status.readable_record_set() != 0 && !status.catalog_awaits_upgrade()) {
    out.push_back({kOldVersion, "",
                   "not every database has a recorded history, so a failover or restore can lose "
                   "commits unnoticed",
                   "upgrade every coordinator and agent, and remove or raise record_set"});
  }
  AssessMaintenance(status, out);
  return out;
}

void AssessLog(const NodeState& node, Findings& out) {
  const v1::LogStatus& log = node.log;
  std::set<std::string> alarms(log.alarms().begin(), log.alarms().end());
  if (log.no_space()) alarms.insert("NOSPACE");
  for (const std::string& alarm : alarms) {
    const std::string repair = alarm == "NOSPACE"
                                   ? "compact and defragment it or raise its --quota-backend-bytes"
                                   : "repair it (docs/operations/engines.md)";
    out.push_back({kEtcdAlarm, alarm,
                   "etcd has raised the alarm " + alarm + ", so no transaction can commit",
                   repair + ", then etcdctl alarm disarm"});
  }
  for (const v1::LogServer& server : log.servers()) {
    if (server.up()) continue;
    out.push_back({kEtcdServerDown, server.address(),
                   "the etcd server " + server.address() + " is unavailable", kNodeRemedy});
  }
  if (!log.trouble().empty()) {
    out.push_back({kLogError, node.node,
                   NodeName(node.node, node.address) + ": log error: " + log.trouble(),
                   "see docs/operations/engines.md"});
  }
}

bool IsReportedDown(const std::string& address, const ClusterState& cluster) {
  for (const GroupState& group : cluster.groups) {
    if (!group.status || !group.members) continue;
    for (const v1::Member& member : group.members->members()) {
      if (member.address() == address && IsDown(member)) return true;
    }
  }
  return false;
}

Findings AssessNode(const NodeState& node, const ClusterState& cluster) {
  if (node.node.empty()) {
    if (IsReportedDown(node.address, cluster)) return {};
    return {{kNodeUnchecked, node.address,
             "the coordinator at " + node.address + " cannot be reached from here", kNodeRemedy}};
  }
  const std::string name = NodeName(node.node, node.address);
  Findings out;
  if (node.stalled) {
    out.push_back({kStateUnknown, "", name + " has not reported its state recently",
                   "check its log and its CPU load"});
  }
  for (const v1::Check& check : node.checks) {
    if (check.level() == v1::Check::OK) continue;
    out.push_back({check.level() == v1::Check::ADVICE ? kNodeAdvice : kNodeProblem, node.node,
                   name + ": " + check.name() + ": " + check.found(), check.remedy()});
  }
  AssessLog(node, out);
  return out;
}

}  // namespace

Report Assess(const ClusterState& cluster) {
  // Several groups or nodes may report the same fault.
  std::map<std::tuple<std::string, std::string_view, std::string>, Finding> merged;
  const auto merge = [&](const Finding& finding) -> Finding& {
    Finding& kept =
        merged.try_emplace({finding.subject, finding.kind.code, finding.message}, finding)
            .first->second;
    kept.age_ms = std::max(kept.age_ms, finding.age_ms);
    return kept;
  };
  Report report{.findings = {}, .counts_known = !cluster.groups.empty()};
  for (const GroupState& group : cluster.groups) {
    if (!group.status) report.counts_known = false;
    for (const Finding& finding : AssessGroup(group)) {
      Finding& kept = merge(finding);
      if (cluster.groups.size() > 1) kept.groups.push_back(group.group);
    }
  }
  for (const NodeState& node : cluster.nodes) {
    for (const Finding& finding : AssessNode(node, cluster)) merge(finding);
  }
  for (const State state : {State::kProblem, State::kUnknown, State::kWarning}) {
    for (const auto& [key, finding] : merged) {
      if (finding.kind.state == state) report.findings.push_back(finding);
    }
  }
  return report;
}

}  // namespace assent::health
