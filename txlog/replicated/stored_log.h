// The log in the directory of a stopped node.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/status.h"
#include "txlog/decision_log.h"
#include "txlog/storage/format.h"
#include "txlog/storage/overlay_disk.h"

namespace assent::txlog {

struct StoredLog {
  uint64_t node_id = 0;              // 0: the node file is damaged.
  std::optional<Snapshot> snapshot;  // With the owner's state only.
  std::vector<Entry> entries;        // After the snapshot, without a gap.
  std::vector<Member> members;       // As of the last entry.
  // Entries up to here are committed. A later leader may have replaced the others.
  Index committed = 0;
  bool torn_tail = false;  // The last write was incomplete, and is left out.
  std::string damage;      // Why a node would refuse the directory. The log ends before it.
};

// Read the directory of group 0 first, on the same disk: it has the shared writes of all groups.
//
// FAILED_PRECONDITION: in use, or of a newer format. NOT_FOUND: no data directory. UNAVAILABLE: it
// cannot be read. Damage is not an error.
Result<StoredLog> ReadStoredLog(OverlayDisk& disk, const std::string& directory);

}  // namespace assent::txlog
