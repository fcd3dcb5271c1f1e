#include "participant-agent/server/state/convert.h"

namespace assent::agent {

Refusal FromAdapter(const adapters::WorkError& error) {
  return {.cause = error.cause, .code = error.code, .message = error.detail};
}

std::string_view StateName(BranchState state) {
  switch (state) {
    case BranchState::kCommitted:
      return "BRANCH_STATE_COMMITTED";
    case BranchState::kRolledBack:
      return "BRANCH_STATE_ROLLED_BACK";
    case BranchState::kHeuristicRollback:
      return "BRANCH_STATE_HEURISTIC_ROLLBACK";
    case BranchState::kHeuristicCommit:
      return "BRANCH_STATE_HEURISTIC_COMMIT";
    case BranchState::kHazard:
      return "BRANCH_STATE_HAZARD";
    case BranchState::kOpen:
    case BranchState::kPreparing:
    case BranchState::kPrepared:
    case BranchState::kReadOnly:
    case BranchState::kFailed:
    case BranchState::kCommitting:
      break;
  }
  return "BRANCH_STATE_COMMITTING";
}

}  // namespace assent::agent
