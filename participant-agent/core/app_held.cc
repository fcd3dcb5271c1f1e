#include "participant-agent/core/app_held.h"

#include <utility>

#include "base/mutant.h"

namespace assent::agent {

AppHeld::AppHeld(HeldByApp held, Ending under_way)
    : held_(held),
      phase_(BranchPhase::kFinishing),
      // The current attempt does not know the session that the branch may be attached to. A lookup
      // finds it.
      looking_(under_way.decision() == Decision::kAbort && !under_way.voted()),
      ending_(std::move(under_way)) {}

BranchPhase AppHeld::phase() const {
  if (ending_.over()) return BranchPhase::kFinished;
  return ending_.under_way() ? BranchPhase::kFinishing : phase_;
}

// ---- Up to the vote -----------------------------------------------------------------------------

AppHeld::Actions AppHeld::On(const VoteAsked&) {
  Actions actions;
  vote_.caller_waits = true;
  switch (phase()) {
    case BranchPhase::kOpen:
    case BranchPhase::kGone:
      Look(actions);
      break;
    case BranchPhase::kPreparing:
    case BranchPhase::kRollingBack:
      break;
    case BranchPhase::kPrepared:
    case BranchPhase::kFinishing:
    case BranchPhase::kFinished:
      vote_.AnswerCaller(ending_.evidence(), actions);
      break;
  }
  return actions;
}

AppHeld::Actions AppHeld::On(const PrepareAsked&) {
  Actions actions;
  vote_.coordinator_waits = true;
  switch (phase()) {
    case BranchPhase::kOpen:
    case BranchPhase::kGone:
      Look(actions);
      break;
    case BranchPhase::kPreparing:
      break;  // The lookup is in progress.
    case BranchPhase::kPrepared:
      if (listed_ != Listed::kYes) {
        // A coordinator that requests the vote has not decided, so no decision ended the branch.
        vote_.coordinator_waits = false;
        Withdraw(actions);
        break;
      }
      [[fallthrough]];
    case BranchPhase::kRollingBack:
    case BranchPhase::kFinishing:
    case BranchPhase::kFinished:
      vote_.Tell(ending_.evidence(), actions);
      break;
  }
  return actions;
}

void AppHeld::Look(Actions& actions) {
  phase_ = BranchPhase::kPreparing;
  attempt_ = 0;
  if (MutantOn(Mutant::kVoteWithoutLook)) {
    actions = On(LookedUp{.prepared = true, .evidence = "", .refusal = {}});
    return;
  }
  actions.push_back(LookUp{});
}

// Model: Prepare.
AppHeld::Actions AppHeld::On(const LookedUp& event) {
  Actions actions;
  if (phase_ == BranchPhase::kPreparing && !told_abort_) {
    vote_.vote = event.prepared ? Vote::kYes : Vote::kNo;
    if (event.prepared) {
      phase_ = BranchPhase::kPrepared;
      ending_.TakeVote(event.evidence);
    } else {
      phase_ = BranchPhase::kGone;
      vote_.refusal = event.refusal;
    }
    vote_.Tell(ending_.evidence(), actions);
    return actions;
  }
  if (phase_ == BranchPhase::kPreparing) {
    // No YES was reported, so the vote does not count.
    vote_.AnswerCaller(ending_.evidence(), actions);
    phase_ = BranchPhase::kFinishing;
    looking_ = true;
  }
  if (phase() != BranchPhase::kFinishing || !std::exchange(looking_, false)) return actions;
  // Other causes of a NO do not prove that the branch is absent.
  const bool absent = !event.prepared && (event.refusal.cause == Cause::kNotPrepared ||
                                          event.refusal.cause == Cause::kWrongDatabase);
  if (event.prepared) ending_.TakeListing(event.evidence);
  if (absent && ending_.evidence().empty()) {
    ending_.End(BranchState::kRolledBack, "", actions);
  } else if (!absent && grace_) {
    actions.push_back(AwaitApplication{});
  } else {
    // If the branch is absent, a listing once showed it, and the database may know its outcome.
    ending_.Start(Decision::kAbort, /*on_session=*/false, actions);
  }
  return actions;
}

AppHeld::Actions AppHeld::On(const LookupFailed& event) {
  Actions actions;
  if (phase_ == BranchPhase::kPreparing) {
    if (event.refusal.has_value() && !told_abort_) {
      // Whether the branch is prepared can't be determined in time.
      return On(LookedUp{.prepared = false, .evidence = "", .refusal = *event.refusal});
    }
    vote_.caller_waits = false;  // The caller is told to retry.
    if (!vote_.coordinator_waits && !told_abort_) {
      phase_ = BranchPhase::kGone;
      return actions;
    }
  } else if (phase() != BranchPhase::kFinishing || !looking_) {
    return actions;
  }
  actions.push_back(LookUp{.attempt = ++attempt_});
  return actions;
}

AppHeld::Actions AppHeld::On(const DeadlinePassed&) {
  Actions actions;
  Expired(actions);
  return actions;
}

AppHeld::Actions AppHeld::On(const LaterEpochAnnounced&) {
  Actions actions;
  Expired(actions);
  return actions;
}

void AppHeld::Expired(Actions& actions) {
  if (phase() == BranchPhase::kPrepared && MutantOn(Mutant::kRolledBackByAge)) {
    return ending_.Start(Decision::kAbort, /*on_session=*/false, actions);
  }
  // The agent has no session to end. The coordinator sends the branch's outcome.
  if (phase() == BranchPhase::kOpen) phase_ = BranchPhase::kGone;
}

// ---- Phase two ----------------------------------------------------------------------------------

AppHeld::Actions AppHeld::On(const CommitReceived& event) {
  Actions actions;
  switch (phase()) {
    case BranchPhase::kOpen:
    case BranchPhase::kPreparing:
    case BranchPhase::kGone:
      // Another agent of this resource verified the branch and voted, or this one did before a
      // restart.
      vote_.vote = Vote::kYes;
      vote_.coordinator_waits = false;
      ending_.TakeVote(event.listed);
      ending_.TakeDecision(event.evidence);
      vote_.AnswerCaller(ending_.evidence(), actions);
      phase_ = BranchPhase::kPrepared;
      ending_.Start(Decision::kCommit, /*on_session=*/false, actions);
      break;
    case BranchPhase::kPrepared:
      ending_.TakeDecision(event.evidence);
      ending_.Start(Decision::kCommit, /*on_session=*/false, actions);
      break;
    case BranchPhase::kRollingBack:
    case BranchPhase::kFinishing:
      break;
    case BranchPhase::kFinished:
      ending_.Repeat(actions);
      break;
  }
  return actions;
}

AppHeld::Actions AppHeld::On(const AbortReceived& event) {
  Actions actions;
  vote_.withdrawn = true;
  if (!std::exchange(told_abort_, true) && vote_.refusal.cause == Cause::kNone) {
    vote_.refusal = {
        .cause = Cause::kUnknownBranch, .code = "", .message = "the transaction was rolled back"};
  }
  switch (phase()) {
    case BranchPhase::kOpen:
    case BranchPhase::kPrepared:
    case BranchPhase::kGone:
      StartAbort(event, actions);
      break;
    case BranchPhase::kPreparing:
      grace_ = event.grace;
      break;
    case BranchPhase::kRollingBack:
    case BranchPhase::kFinishing:
      break;
    case BranchPhase::kFinished:
      ending_.Repeat(actions);
      break;
  }
  return actions;
}

// There may be nothing to roll back, and in that case no session may be killed.
void AppHeld::StartAbort(const AbortReceived& event, Actions& actions) {
  phase_ = BranchPhase::kFinishing;
  attempt_ = 0;
  ending_.TakeDecision(event.evidence);
  if (!ending_.voted() && ending_.evidence().empty()) ending_.TakeListing(event.listed);
  looking_ = !ending_.voted() && !MutantOn(Mutant::kKillWithoutLook);
  grace_ = event.grace;
  if (grace_) {
    actions.push_back(AwaitApplication{});
  } else if (looking_) {
    actions.push_back(LookUp{});
  } else {
    ending_.Start(Decision::kAbort, /*on_session=*/false, actions);
  }
}

AppHeld::Actions AppHeld::On(const GracePassed&) {
  Actions actions;
  if (phase() != BranchPhase::kFinishing || !std::exchange(grace_, false)) return actions;
  if (looking_) {
    actions.push_back(LookUp{});
  } else {
    ending_.Start(Decision::kAbort, /*on_session=*/false, actions);
  }
  return actions;
}

AppHeld::Actions AppHeld::On(const Overruled& event) {
  Actions actions;
  ending_.Overrule(event.decision);
  if (ending_.over()) ending_.Repeat(actions);
  return actions;
}

AppHeld::Actions AppHeld::On(const FinishAnswered& event) {
  Actions actions;
  const bool again =
      event.finish == branch::Finish::kTransient || event.finish == branch::Finish::kRefused;
  if (ending_.under_way() && looking_ && again) {
    actions.push_back(LookUp{.attempt = ++attempt_});
  } else {
    ending_.Take(event, actions);
  }
  return actions;
}

AppHeld::Actions AppHeld::On(const DatabaseReached& event) {
  Actions actions;
  ending_.Take(event, actions);
  return actions;
}

AppHeld::Actions AppHeld::On(const StillListed&) {
  ending_.NoteListed();
  return {};
}

AppHeld::Actions AppHeld::On(const Vanished&) {
  Actions actions;
  if (phase() != BranchPhase::kPrepared || listed_ != Listed::kYes) return actions;
  ending_.NoteVanished();
  vote_.refusal = GoneFromListing();
  vote_.withdrawn = true;
  if (held_.finishes && !MutantOn(Mutant::kAppsCommitIsLoss)) {
    listed_ = Listed::kNo;  // Probably committed by its application: ask the coordinator.
  } else {
    Withdraw(actions);
  }
  return actions;
}

AppHeld::Actions AppHeld::On(const StillUndecided&) {
  Actions actions;
  // The application did not finish the branch, because it does so only after it receives the
  // decision. (An answer that the decision has overtaken is harmless: the report of a lost branch
  // is then ignored.)
  if (phase() == BranchPhase::kPrepared && listed_ == Listed::kNo) Withdraw(actions);
  return actions;
}

void AppHeld::Withdraw(Actions& actions) {
  listed_ = Listed::kWithdrawn;
  actions.push_back(SendLost{vote_.refusal});
}

AppHeld::Actions AppHeld::On(const LeaderConnected&) {
  Actions actions;
  if (phase() == BranchPhase::kPrepared && listed_ == Listed::kWithdrawn) {
    actions.push_back(SendLost{vote_.refusal});
  }
  if (ending_.heuristic()) ending_.Repeat(actions);
  return actions;
}

}  // namespace assent::agent
