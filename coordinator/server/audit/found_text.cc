#include "coordinator/server/audit/found_text.h"

#include <string_view>

#include "base/visible.h"

namespace assent::coordinator {
namespace {

std::string_view Words(ViewState state) {
  switch (state) {
    case ViewState::kActive:
      return "active";
    case ViewState::kPreparing:
      return "preparing";
    case ViewState::kProposed:
      return "being decided";
    case ViewState::kCommitted:
      return "committed";
    case ViewState::kAborted:
      return "aborted";
    case ViewState::kEnded:
      return "ended";
    case ViewState::kHeuristic:
      return "heuristic outcome";
    case ViewState::kExpired:
      return "expired";
  }
  return "unknown";
}

std::string_view Words(BranchState state) {
  switch (state) {
    case BranchState::kOpen:
      return "open";
    case BranchState::kPreparing:
      return "preparing";
    case BranchState::kPrepared:
      return "prepared";
    case BranchState::kReadOnly:
      return "read only";
    case BranchState::kFailed:
      return "failed";
    case BranchState::kCommitting:
      return "not committed yet";
    case BranchState::kCommitted:
      return "committed";
    case BranchState::kRolledBack:
      return "rolled back";
    case BranchState::kHeuristicRollback:
      return "rolled back externally";
    case BranchState::kHeuristicCommit:
      return "committed externally";
    case BranchState::kHazard:
      return "outcome unknown";
  }
  return "unknown";
}

}  // namespace

std::string FoundText(const TransactionView& view) {
  std::string text(view.state ? Words(*view.state) : "unknown");
  if (!view.label.empty()) text += ", label " + Visible(view.label);
  std::string_view separator = ": ";
  for (const BranchView& branch : view.branches) {
    text += separator;
    text += ToString(branch.gid.bqual) + " ";
    text += Words(branch.state);
    if (!branch.detail.empty()) text += " (" + Visible(branch.detail) + ")";
    separator = "; ";
  }
  return text;
}

std::string FoundText(const txlog::Group& group) {
  std::string text;
  for (const txlog::Member& member : group.members) {
    text += (text.empty() ? "node " : ", node ") + std::to_string(member.id);
    if (member.id == group.leader) text += " (leader)";
    if (!member.voter) text += " (learner)";
  }
  return text;
}

std::string WithForce(bool force, const std::string& found) {
  if (!force) return found;
  return found.empty() ? "with --force" : "with --force; " + found;
}

}  // namespace assent::coordinator
