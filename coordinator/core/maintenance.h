// Agent drains and the time of the last backup, which must survive a change of leader. Part of the
// replicated state.
#pragma once

#include <cstdint>
#include <map>

namespace assent::coordinator {

struct AgentDrained {
  uint64_t incarnation = 0;  // A restart of the agent ends its drain.
  uint64_t keep_ms = 0;      // The duration, restarted by each new leader. 0: the drain has ended.
};

struct BackupTaken {
  uint64_t at_ms = 0;  // Since 1970, by the leader's clock.
};

struct Maintenance {
  void Apply(const AgentDrained& record) {
    drains[record.incarnation] = record.keep_ms;
    if (record.keep_ms == 0) drains.erase(record.incarnation);
  }

  bool operator==(const Maintenance&) const = default;

  std::map<uint64_t, uint64_t> drains;  // keep_ms by incarnation.
  uint64_t last_backup_ms = 0;          // 0: no backup is logged.
};

}  // namespace assent::coordinator
