// The calls for a backup of the log and for a backup point of the databases.
#pragma once

#include <string>
#include <vector>

#include "coordinator/core/decision_table.h"
#include "coordinator/server/state/replies.h"
#include "txlog/decision_log.h"

namespace assent::coordinator {

// Where the log of a database stands, in its own words.
struct DatabasePosition {
  std::string resource;
  std::string kind;
  std::string server;
  std::string position;
};
struct BackupPointAnswer {
  std::vector<DatabasePosition> positions;
  std::vector<UnaskedResource> unasked;
  Duration held{};  // So long no decision was made.
};
struct BackupPointCall {
  static constexpr Scope kScope = Scope::kFirstGroup;
  std::string name;
  Reply<BackupPointAnswer> reply;
  Operator by{};
};
// The state of the group as a snapshot would hold it, and what it is of.
struct BackupAnswer {
  GroupStart group;
  Term term = 0;
  txlog::Index index = 0;  // Every entry up to here is in it.
  uint64_t decisions = 0;
  uint64_t unfinished = 0;
  std::string state;
};
struct BackupCall {
  static constexpr Scope kScope = Scope::kEachGroup;
  Reply<BackupAnswer> reply;
};
// The log has answered whether this node still led when the call came.
struct BackupProved {
  Status status;
  Reply<BackupAnswer> reply;
  Term term = 0;            // When the call came.
  std::vector<Gtrid> ends;  // Whose END is on its way, and should be in the backup.
};

}  // namespace assent::coordinator
