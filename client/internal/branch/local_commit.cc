#include "client/internal/branch/local_commit.h"

namespace assent::client::internal {

std::optional<CommitResult> LocalCommit::Try(const AppBranches& branches, const Ask& ask) {
  if (ruled_out_.exchange(true) || state_ != v1::LOCAL_COMMIT_NEVER || branches.size() != 1)
    return std::nullopt;
  AppBranchImpl& branch = *branches.front();
  vote_ = branch.CheckForOnePhase();
  if (!vote_) return std::nullopt;

  v1::OnePhase answer = v1::ONE_PHASE_UNSPECIFIED;
  state_ = v1::LOCAL_COMMIT_WANTED;
  CommitResult result = ask(&answer);
  state_ = v1::LOCAL_COMMIT_NEVER;
  if (answer == v1::ONE_PHASE_DECLINED) return std::nullopt;
  if (answer != v1::ONE_PHASE_GRANTED) {
    branch.Abandon(/*write_refused=*/false);
    if (result.aborted()) return result;
    branch.VotedNo(
        Doomed(AbortCause::kPresumed, Aborted("no permission to commit: " + result.ToString())));
    return std::nullopt;
  }

  state_ = v1::LOCAL_COMMIT_SENT;
  const Outcome outcome = branch.CommitInOnePhase();
  if (outcome == Outcome::kCommitted) return CommitResult{.outcome = outcome, .applied = true};
  if (outcome == Outcome::kAborted) state_ = v1::LOCAL_COMMIT_NEVER;
  return std::nullopt;
}

}  // namespace assent::client::internal
