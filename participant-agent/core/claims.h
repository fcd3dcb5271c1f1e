// An agent's answer when the leader asks whether it finished a branch that another agent found
// absent (docs/internals/protocols.md 10.2). Commits are in the journal; rollbacks are remembered
// here.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <unordered_set>

#include "base/ids.h"
#include "participant-agent/core/branch.h"

namespace assent::agent {

// Not thread-safe.
class Claims {
 public:
  static constexpr size_t kRollbacksMax = 10'000;

  // The database confirmed this agent's rollback of the prepared branch.
  void RolledBack(const Gid& gid) { rolled_back_.Add(gid); }
  void ListedAgain(const Gid& gid) { rolled_back_.gids.erase(gid); }
  // The branch is prepared again, so the commit that was reported can't explain a later absence.
  void CommitUndone(const Gid& gid) { undone_.Add(gid); }
  bool WasCommitUndone(const Gid& gid) const { return undone_.gids.contains(gid); }

  // As link::Claim::state, or kCommitting for WILL alone.
  // `branch` may be null. No answer while the agent is finishing the branch:
  // WILL is then also written for a commit that will find nothing.
  std::optional<BranchState> Of(const Gid& gid, const Branch* branch, JournalState word) const {
    if (branch != nullptr && branch->phase() == Branch::Phase::kFinishing) return std::nullopt;
    // The heuristic report may arrive after this answer, which would let the leader withdraw the
    // hazard.
    if (branch != nullptr && branch->heuristic() && !branch->hazard()) return std::nullopt;
    if (rolled_back_.gids.contains(gid)) return BranchState::kRolledBack;
    if (word == JournalState::kWill) return BranchState::kCommitting;
    return word == JournalState::kNothing ? BranchState::kHazard : BranchState::kCommitted;
  }

 private:
  struct Recent {
    void Add(const Gid& gid) {
      if (!gids.insert(gid).second) return;
      oldest_first.push_back(gid);
      if (oldest_first.size() <= kRollbacksMax) return;
      gids.erase(oldest_first.front());
      oldest_first.pop_front();
    }

    std::unordered_set<Gid> gids;
    std::deque<Gid> oldest_first;
  };

  Recent rolled_back_;
  Recent undone_;
};

}  // namespace assent::agent
