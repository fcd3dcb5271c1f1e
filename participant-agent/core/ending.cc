#include "participant-agent/core/ending.h"

#include <utility>

#include "base/mutant.h"
#include "link/absence_words.h"

namespace assent::agent {

void Ending::Start(Decision decision, bool on_session, Actions& actions) {
  phase_ = Phase::kUnderWay;
  decision_ = decision;
  attempt_ = 0;
  detail_.clear();
  rollback_error_.clear();
  // word_ keeps the state from before this operation: the WILL written now says nothing about the
  // past.
  if (decision == Decision::kCommit && word_ == JournalState::kNothing) {
    actions.push_back(WriteCommitIntent{});
  }
  if (on_session) {
    actions.push_back(FinishOnSession{.decision = decision, .evidence = evidence_, .word = word_});
  } else {
    actions.push_back(FinishInPool{.decision = decision, .evidence = evidence_, .word = word_});
  }
}

void Ending::Take(const FinishAnswered& answer, Actions& actions) {
  if (!under_way()) return;
  const bool commit = decision_ == Decision::kCommit;
  // From now on, this agent's own commit may explain an absent branch.
  if (!answer.no_effect && commit && word_ == JournalState::kNothing) word_ = JournalState::kWill;
  switch (answer.finish) {
    // Model: Commit, RollBack.
    case branch::Finish::kDone:
      rolled_back_here_ = !commit && !answer.no_effect;
      Done(answer, actions);
      break;
    case branch::Finish::kTransient:
    case branch::Finish::kRefused:
      if (std::exchange(overruled_, false)) return ReverseDecision(actions);
      if (commit && MutantOn(Mutant::kDoneUnheard)) {
        return End(BranchState::kCommitted, "", actions);
      }
      if (commit && answer.detail != detail_) {
        detail_ = answer.detail;
        actions.push_back(SendFinished{.state = BranchState::kCommitting, .detail = detail_});
      }
      if (!commit) rollback_error_ = answer.detail;
      TryAgain(answer.finish == branch::Finish::kRefused, actions);
      break;
    // If an operator reversed the decision, the branch had already ended as originally decided.
    case branch::Finish::kHeuristicRollback:
      End(against_ ? BranchState::kRolledBack : BranchState::kHeuristicRollback, answer.detail,
          actions);
      break;
    case branch::Finish::kHeuristicCommit:
      End(against_ ? BranchState::kCommitted : BranchState::kHeuristicCommit, answer.detail,
          actions);
      break;
    case branch::Finish::kHazard:
      if (!commit && !against_ && (evidence_.empty() || !voted_)) {
        // A verified primary does not list the branch, and no YES was ever counted for it (a YES
        // would have left evidence). This is state GONE of protocols.md 4.2, where an abort is a
        // no-op.
        End(BranchState::kRolledBack, "", actions);
      } else if (listed_after_end_) {
        // END can't explain this absence (protocols.md 10.2).
        End(BranchState::kHazard,
            answer.detail + "; it was prepared again after its transaction had ended", actions);
      } else if (commit && voted_ && (!told_after_end_ || vanished_) &&
                 answer.detail.ends_with(branch::kUnexplainedAbsence)) {
        End(BranchState::kHazard, std::string(link::kKnownBeforeEnd) + answer.detail, actions);
      } else {
        End(BranchState::kHazard, answer.detail, actions);
      }
      break;
  }
}

void Ending::Done(const FinishAnswered& answer, Actions& actions) {
  const bool commit = decision_ == Decision::kCommit;
  if (commit) {
    actions.push_back(WriteDone{.inferred = answer.no_effect && word_ == JournalState::kWill,
                                .by_journal = answer.detail == branch::kCommittedByJournal});
  }
  if (against_) {
    return End(commit ? BranchState::kHeuristicCommit : BranchState::kHeuristicRollback,
               "an operator forced this outcome, against the decision", actions);
  }
  End(commit ? BranchState::kCommitted : BranchState::kRolledBack, "", actions);
}

void Ending::ReverseDecision(Actions& actions) {
  const bool committed = decision_ == Decision::kCommit;
  if (committed) actions.push_back(EraseCommitIntent{});
  against_ = !against_;
  Start(committed ? Decision::kAbort : Decision::kCommit, /*on_session=*/false, actions);
}

void Ending::Take(const DatabaseReached&, Actions& actions) {
  if (!under_way() || decision_ != Decision::kCommit) return;
  if (std::exchange(overruled_, false)) return ReverseDecision(actions);
  actions.push_back(WriteCommitIntent{});
  actions.push_back(FinishInPool{.decision = decision_, .evidence = evidence_, .word = word_});
}

void Ending::TryAgain(bool slowly, Actions& actions) {
  if (MutantOn(Mutant::kFinishGivenUp)) return;
  ++attempt_;
  if (decision_ == Decision::kCommit && word_ == JournalState::kNothing) {
    // The wait may last for hours, during which another party may finish the branch.
    actions.push_back(EraseCommitIntent{});
    actions.push_back(ReachDatabase{.attempt = attempt_, .slowly = slowly});
  } else {
    actions.push_back(FinishInPool{.decision = decision_,
                                   .evidence = evidence_,
                                   .word = word_,
                                   .attempt = attempt_,
                                   .slowly = slowly});
  }
}

void Ending::End(BranchState state, std::string detail, Actions& actions) {
  phase_ = Phase::kOver;
  state_ = state;
  rollback_error_.clear();
  detail_ = std::move(detail);
  if (decision_ == Decision::kCommit && heuristic() && !against_)
    actions.push_back(EraseCommitIntent{});
  Repeat(actions);
}

void Ending::Repeat(Actions& actions) const {
  // After END, a commit answers an inquiry, which concerns a listed or a vanished branch.
  const bool listed = listed_after_decision_ || (told_after_end_ && !vanished_);
  actions.push_back(SendFinished{.state = state_, .detail = detail_, .unlisted = !listed});
}

bool Ending::heuristic() const {
  return over() && (state_ == BranchState::kHeuristicCommit ||
                    state_ == BranchState::kHeuristicRollback || state_ == BranchState::kHazard);
}

}  // namespace assent::agent
