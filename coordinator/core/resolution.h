// How a person may end prepared branches that this group can't decide
// (docs/internals/protocols.md 10.1). Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "base/types/inspection.h"
#include "coordinator/core/advice.h"
#include "coordinator/core/types.h"
#include "link/words.h"

namespace assent::coordinator {

// The numbers are those of assent.v1.ResolvedBranch.Act.
enum class Act : uint32_t { kNothing = 1, kRollBack = 2, kCommit = 3 };

struct BranchPlan {
  Gid gid;
  Act act = Act::kNothing;
  std::string why;
  std::optional<BranchEnd> ended{};  // Before; kHazard: nothing tells how.
  bool overrules = false;            // A decision that its agent is carrying out.
};

struct Wish {
  bool commit = false;  // Otherwise roll back.
  // Also where another branch has ended the other way, or may do so, and against a decision.
  bool break_atomicity = false;
  // What an operator has ordered before; an agent may still be about to carry it out.
  std::optional<bool> committed_before{};
  // The operator knows the outcome from the service or the data. It never overrides a proof.
  bool known_outcome = false;
};

struct ResolutionPlan {
  std::vector<BranchPlan> branches;
  std::string breaks;  // What will be wrong for good; empty: nothing.
};

// What to do where a person wants prepared branches ended. He decides only what this group can't,
// and not against a decision, unless he breaks atomicity: FAILED_PRECONDITION says why. NOT_FOUND:
// there is no branch. Where the decision is unknown, the wish must agree with `advice`.
Result<ResolutionPlan> PlanResolution(const std::vector<KnownBranch>& branches, const Wish& wish,
                                      const Advice& advice = {});

}  // namespace assent::coordinator
