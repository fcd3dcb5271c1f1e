// All groups in the data directory of a stopped node. Reading changes nothing there.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/status.h"
#include "coordinator/core/recovery/proven_state.h"
#include "txlog/decision_log.h"

namespace assent::coordinator {

struct StoredGroup {
  ProvenState proven;  // Its state always names the group.
  uint64_t node_id = 0;
  std::vector<txlog::Member> members;
  uint64_t snapshot_index = 0;
  uint64_t last_index = 0;  // 0: the node has no entry of this group.
  Term last_term = 0;
  bool torn_tail = false;
  std::string damage;  // Empty: none.
};

struct StoppedNode {
  std::string directory;
  std::vector<StoredGroup> groups;  // By number; at least group 0.

  // The first damage of any group, or nothing.
  std::string Damage() const;
};

// Fails if the node is running, or if no state of group 0 can be read. Other damage is reported in
// the result.
Result<StoppedNode> ReadStoppedNode(const std::string& directory);

}  // namespace assent::coordinator
