// Tracks how many coordinator groups exist and how many accept new transactions. The log of group 0
// stores both; its leader changes them when the option is raised or an operator asks.
#pragma once

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "coordinator/server/state/node.h"

#include "coordinator/server/cluster/messages.h"

#include "coordinator/server/audit/audit_recorder.h"

namespace assent::coordinator {

// The cluster's groups, as logged by group 0.
struct GroupsTold {
  GroupStart first;
  std::vector<MoreGroups> more;
  GroupLayout layout;
};

// Not thread-safe: the driver thread only.
class GroupCount {
 public:
  using Told = std::function<void(GroupsTold)>;

  GroupCount(Node& node, AuditRecorder& audit) : node_(node), audit_(audit) {}

  // Called with every new layout; must not block.
  void OnMore(Told tell) { tell_ = std::move(tell); }

  // Called when the leader is ready, and then periodically since the log may refuse.
  void Raise();
  void Set(SetGroupsCall& call);

  // ---- The log ----
  void Applied();
  void OnLeadershipLost(const Refusal& why);

 private:
  std::optional<Refusal> WhyNot(const SetGroupsCall& call) const;
  void SetAudited(SetGroupsCall& call);
  void Propose(uint32_t count);
  void Refused();

  Node& node_;
  AuditRecorder& audit_;
  Told tell_ = [](const GroupsTold&) {};
  Term changing_in_ = 0;            // A change is proposed in this term.
  Reply<SetGroupsAnswer> waiting_;  // Awaits that change; may be null.
};

}  // namespace assent::coordinator
