#include "participant-agent/core/branch_rules.h"

#include "base/mutant.h"
#include "link/absence_words.h"

namespace assent::agent {

link::FinishReported FinishReport(const Gid& gid, const SendFinished& action,
                                  const FinishEvidence& evidence) {
  link::FinishReported report{
      .gid = gid, .state = action.state, .detail = action.detail, .unlisted = action.unlisted};
  if (report.state == BranchState::kCommitted && evidence.word == JournalState::kWill) {
    report.detail = link::kCommitUnconfirmed;
  }
  if (evidence.rollback_unproven) {
    report.state = BranchState::kHazard;
    report.detail +=
        ", unless the row was deleted because its transaction had ended, which the group can no "
        "longer determine: check the data";
  }
  if (evidence.commit_undone) {
    report.detail += "; it was prepared again after this agent had committed it";
  }
  return report;
}

void RepeatCommit(const Gid& gid, JournalState word, const Branch* branch, bool is_voter,
                  link::AgentInput* out) {
  if (branch != nullptr && !branch->over()) return;  // Listed again: it must be redone.
  if (word == JournalState::kDone) {
    out->finished.push_back({.gid = gid, .state = BranchState::kCommitted, .detail = ""});
  } else if (branch == nullptr && !is_voter) {
    out->finished.push_back({.gid = gid,
                             .state = BranchState::kCommitting,
                             .detail = "its agent restarted during the commit"});
  }
}

void RepeatVote(const Gid& gid, const quorum::Voter& voter, const Branch* branch, JournalState word,
                link::AgentInput* out) {
  const std::optional<quorum::Value>& outcome = voter.outcome();
  // A reader agrees with any outcome, and a transaction of readers commits without a ballot.
  if (!outcome || voter.reader()) {
    out->inquiries.push_back({.gid = gid, .evidence = {}, .voter = true});
  } else if (branch == nullptr || (branch->over() && !branch->heuristic())) {
    const bool commit = *outcome == quorum::Value::kCommit;
    const bool will_alone = commit && word == JournalState::kWill;
    out->finished.push_back({.gid = gid,
                             .state = commit ? BranchState::kCommitted : BranchState::kRolledBack,
                             .detail = std::string(will_alone ? link::kCommitUnconfirmed : "")});
  }
}

// Model: Recall.
std::optional<link::VoteCast> RecalledVote(const Gid& gid, const Branch* branch, bool restarted,
                                           const RecoveryScan& scan) {
  if (restarted && !MutantOn(Mutant::kParallelForgetsVote)) {
    // Every listing of this process began after the last vote of its predecessor.
    if (!scan.has_listed()) return std::nullopt;
    if (scan.Lists(gid)) return link::VoteCast{gid, Vote::kYes, scan.EvidenceOf(gid), {}};
  } else if (branch != nullptr) {
    // Also if it has vanished since: the client may know the outcome, so the loss must be reported.
    if (branch->phase() == BranchPhase::kPrepared) {
      return link::VoteCast{gid, Vote::kYes, branch->evidence(), {}};
    }
    const bool may_vote =
        branch->phase() == BranchPhase::kOpen || branch->phase() == BranchPhase::kPreparing;
    if (may_vote && !MutantOn(Mutant::kParallelUnfenced)) return std::nullopt;
  }
  return link::VoteCast{gid,
                        Vote::kNo,
                        "",
                        {.cause = Cause::kUnknownBranch,
                         .code = "",
                         .message = "the branch was not prepared when the leader changed"}};
}

link::BranchFact FactOfVoter(const Gid& gid, const quorum::Voter& voter) {
  using FactKind = link::BranchFact::Kind;
  // A reader agrees with any outcome, so the outcome that it received proves nothing.
  if (voter.outcome() == quorum::Value::kCommit && !voter.reader()) {
    return {gid, FactKind::kCommitOrdered};
  }
  if (!voter.accepted()) return {gid, FactKind::kExists};
  const bool commit = voter.accepted()->value == quorum::Value::kCommit;
  return {gid, commit ? FactKind::kAcceptedCommit : FactKind::kAcceptedAbort,
          voter.accepted()->ballot};
}

Known KnownOf(const Branch& branch, MonotonicTime since) {
  if (branch.unclaimed()) return {};
  switch (branch.phase()) {
    case Branch::Phase::kOpen:
    case Branch::Phase::kPreparing:
    case Branch::Phase::kRollingBack:
      return {.knowledge = Knowledge::kAtWork, .since = since};
    case Branch::Phase::kPrepared:
      return {.knowledge = Knowledge::kPrepared, .since = since};
    case Branch::Phase::kFinishing:
      return {.knowledge = Knowledge::kFinishing, .since = since};
    case Branch::Phase::kFinished:
    case Branch::Phase::kGone:
      break;
  }
  return {.knowledge = Knowledge::kOver, .since = since};
}

Known KnownOf(JournalState word) {
  return {.knowledge = word == JournalState::kDone ? Knowledge::kOver : Knowledge::kNothing};
}

}  // namespace assent::agent
