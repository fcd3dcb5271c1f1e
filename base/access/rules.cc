#include "base/access/rules.h"

#include <algorithm>

namespace assent::access {
namespace {

constexpr unsigned BitOf(Role role) { return 1U << static_cast<unsigned>(role); }
constexpr unsigned kNodes = BitOf(Role::kNode);
constexpr unsigned kAgents = BitOf(Role::kAgent);
constexpr unsigned kServices = BitOf(Role::kService);
constexpr unsigned kAdmins = BitOf(Role::kAdmin);
constexpr unsigned kOperators = BitOf(Role::kOperator) | kAdmins;
constexpr unsigned kMonitors = BitOf(Role::kMonitor) | kOperators;

constexpr Rule kRules[] = {
    // Transactions and branches.
    {"Begin", kServices},
    {"Commit", kServices},
    {"Batch", kServices},
    {"Rollback", kServices},
    {"StartJoin", kServices},
    {"FinishJoin", kServices},
    {"AwaitJoin", kServices},
    {"AddBranch", kServices},
    {"ReportFinished", kServices},
    {"Open", kServices},
    {"Execute", kServices},
    {"ExecuteStream", kServices},
    {"Enlist", kServices},
    {"Vote", kServices},
    // Locks and queries, which also need a grant.
    {"Attend", kServices | kOperators},
    {"AcquireLock", kServices | kOperators},
    {"ReleaseLock", kServices | kOperators},
    {"RenewLease", kServices | kOperators},
    {"CheckLock", kServices | kOperators},
    {"WatchLock", kServices | kOperators},
    {"Ask", kServices | kOperators},
    {"ListLocks", kServices | kMonitors},
    // Views. A node reads them from the other nodes for its console.
    {"Converse", kServices | kMonitors | kNodes},
    {"Get", kServices | kMonitors | kNodes},
    {"GetStatus", kServices | kMonitors | kNodes},
    {"GetMetrics", kMonitors | kNodes},
    {"List", kMonitors | kNodes},
    {"ListPast", kMonitors | kNodes},
    {"ListMembers", kMonitors | kNodes},
    {"Console", kMonitors},
    {"ListInDoubt", kMonitors},
    {"ListOrphans", kMonitors},
    {"ListResources", kMonitors},
    {"ListTorn", kMonitors},
    {"ListOutbox", kMonitors},
    // Operations. A node transfers leadership before it stops.
    {"TransferLeadership", kOperators | kNodes},
    {"ListActs", kOperators},
    {"Examine", kOperators},
    {"Forget", kOperators},
    {"Resolve", kOperators},
    {"EndTransaction", kOperators},
    {"Pause", kOperators},
    {"Resume", kOperators},
    {"DrainAgent", kOperators},
    {"InitResource", kOperators},
    {"ConfirmResources", kOperators},
    {"ClearResource", kOperators},
    {"ManageOutbox", kOperators},
    {"BackupPoint", kOperators},
    {"Backup", kOperators},
    {"GetPolicy", kOperators},
    // Administration.
    {"AddMember", kAdmins},
    {"PromoteMember", kAdmins},
    {"RemoveMember", kAdmins},
    {"SetGroups", kAdmins},
    {"RemoveResource", kAdmins},
    {"AcceptResource", kAdmins},
    {"ApplyPolicy", kAdmins},
    // Between servers: the agent link, the voter port and the peer port.
    {"Connect", kAgents},
    {"AskVoters", kAgents},
    {"Replicate", kNodes},
};

}  // namespace

std::string Rule::Requirement() const {
  std::string text;
  for (size_t i = 0; i < kRoleNames.size(); ++i) {
    if (Allows(static_cast<Role>(i)))
      text.append(text.empty() ? "the role " : " or ").append(kRoleNames[i]);
  }
  return text.empty() ? "a rule for this call" : text;
}

Rule RuleOf(std::string_view action) {
  const auto* found = std::ranges::find(kRules, action, &Rule::action);
  return found == std::end(kRules) ? Rule{action} : *found;
}

}  // namespace assent::access
