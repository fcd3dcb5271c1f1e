// Plans the manual resolution of prepared branches that this group can't decide
// (docs/internals/protocols.md 10.1). Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "base/types/inspection.h"
#include "coordinator/core/recovery/advice.h"
#include "coordinator/core/types.h"
#include "link/words.h"

namespace assent::coordinator {

// The numbers are those of assent.v1.ResolvedBranch.Act.
enum class ResolutionAction : uint32_t { kNothing = 1, kRollBack = 2, kCommit = 3 };

struct BranchPlan {
  Gid gid;
  ResolutionAction act = ResolutionAction::kNothing;
  std::string why;
  std::optional<BranchEnd> ended{};  // If it has already ended; kHazard: outcome unknown.
  bool overrules = false;            // The action contradicts a decision that its agent executes.
};

struct ResolutionRequest {
  bool commit = false;  // Otherwise roll back.
  // Proceed even against a decision, or if another branch has or may have the opposite outcome.
  bool break_atomicity = false;
  // An operator's earlier order, which an agent may still be about to execute.
  std::optional<bool> committed_before{};
  // The operator knows the outcome from the service or the data. It never overrides a proof.
  bool known_outcome = false;
};

struct ResolutionPlan {
  std::vector<BranchPlan> branches;
  std::string breaks;  // The permanent inconsistency that the plan causes; empty if none.
};

// Plans an operator's request to finish prepared branches. Unless the request sets break_atomicity,
// it may decide only outcomes that this group can't, and may not contradict a decision;
// FAILED_PRECONDITION gives the reason. Returns NOT_FOUND if there is no branch. If the decision is
// unknown, the request must agree with `advice`.
Result<ResolutionPlan> PlanResolution(const std::vector<KnownBranch>& branches,
                                      const ResolutionRequest& request, const Advice& advice = {});

}  // namespace assent::coordinator
