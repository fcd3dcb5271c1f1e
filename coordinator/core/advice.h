// What to do with a transaction whose decision the group does not know
// (docs/internals/protocols.md 10.1). Pure.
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

// One branch, by all that is known of it.
struct KnownBranch {
  Gid gid;
  link::AgentAnswer answer = link::AgentAnswer::kRetry;  // What this group tells its agent.
  std::optional<branch::Found> found;                    // Nothing: its database was not asked.
  std::optional<BranchEnd> end;                          // How it ended, by the log or a journal.
  // A later attempt exists, or the transaction is on record as committed without this one.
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
  std::vector<std::string> missing{};  // Who has not answered, each with the remedy.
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
