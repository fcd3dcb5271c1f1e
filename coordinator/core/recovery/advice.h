// Advice for a transaction whose decision the group does not know (docs/internals/protocols.md
// 10.1). Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/types/inspection.h"
#include "coordinator/core/types.h"
#include "link/messages.h"
#include "link/words.h"

namespace assent::coordinator {

// All the evidence about one branch.
struct KnownBranch {
  Gid gid;
  link::AgentAnswer answer = link::AgentAnswer::kRetry;  // The group's answer to an inquiry.
  std::optional<branch::Found> found;                    // Unset if its database was not queried.
  std::optional<BranchEnd> end;  // Its outcome according to the log or a journal.
  // A later attempt exists, or the logged commit decision excludes this attempt.
  bool replaced = false;
  // Why a later attempt may exist without appearing in the evidence; empty if none can.
  std::string attempts_gap{};

  bool Prepared() const { return found && IsPrepared(*found); }
  bool Committed() const;
  bool RolledBack() const;
};

struct Evidence {
  enum class Decision : uint8_t {
    kKnown,
    kLost,     // The transaction began before the group was restored or set up again.
    kExpired,  // It is older than the retention period.
    kForeign,  // It belongs to a group that this cluster does not have.
  };

  Gtrid gtrid{};
  Decision decision = Decision::kKnown;
  std::vector<KnownBranch> branches{};
  // By agent, with the facts about this transaction only.
  std::map<std::string, link::JournalReport> journals{};
  std::vector<std::string> missing{};  // The parties that have not answered, with remedies.
  bool catalog_shrunk = false;         // A resource or an agent was removed since the restore.
  bool operator_committed = false;
  bool operator_rolled_back = false;
};

struct Advice {
  // The numbers are those of assent.v1.Advice.Action.
  enum class Kind : uint8_t {
    kNone = 0,  // The group knows the decision.
    kCommit = 1,
    kRollBack = 2,
    kIncomplete = 3,
    kUnprovable = 4,
  };

  Kind kind = Kind::kNone;
  std::string reason{};
  // Prepared branches to which kCommit does not apply: see KnownBranch::replaced and attempts_gap.
  std::vector<Gid> replaced{};
  std::vector<Gid> withheld{};
};

Advice Advise(const Evidence& evidence);

}  // namespace assent::coordinator
