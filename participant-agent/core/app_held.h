// A branch that an application session runs and prepares (docs/internals/protocols.md 5):
//
//   OPEN -> PREPARING (looked up) -> PREPARED -> FINISHING -> FINISHED
//                     `-> GONE (absent: the next request repeats the lookup)
//
// The agent votes YES only for a branch that it has just seen in the database, and a NO is not
// final. The branch survives the loss of its agent.
#pragma once

#include <cstdint>
#include <vector>

#include "participant-agent/core/branch_events.h"
#include "participant-agent/core/ending.h"
#include "participant-agent/core/pending_vote.h"

namespace assent::agent {

class AppHeld {
 public:
  // `word`: the branch's state in the journal.
  AppHeld(HeldByApp held, JournalState word) : held_(held), ending_(word) {}
  // For a branch that the agent began to finish before it knew that the branch is app-held.
  AppHeld(HeldByApp held, Ending under_way);

  BranchPhase phase() const;
  bool app_finishes() const { return held_.finishes; }
  const Ending& ending() const { return ending_; }
  const Refusal& refusal() const { return vote_.refusal; }

  using Actions = std::vector<BranchAction>;
  Actions On(const VoteAsked& event);
  Actions On(const PrepareAsked& event);
  Actions On(const LookedUp& event);
  Actions On(const LookupFailed& event);
  Actions On(const DeadlinePassed& event);
  Actions On(const LaterEpochAnnounced& event);
  Actions On(const CommitReceived& event);
  Actions On(const AbortReceived& event);
  Actions On(const GracePassed& event);
  Actions On(const Overruled& event);
  Actions On(const FinishAnswered& event);
  Actions On(const DatabaseReached& event);
  Actions On(const StillListed& event);
  Actions On(const Vanished& event);
  Actions On(const StillUndecided& event);
  Actions On(const LeaderConnected& event);
  // The other events apply only to agent-held branches.
  template <typename Other>
  Actions On(const Other&) {
    return {};
  }

 private:
  // Whether the database still lists the branch after a YES vote.
  enum class Listed : uint8_t {
    kYes,
    kNo,         // Expected if its application has finished it.
    kWithdrawn,  // The coordinator was told that it is lost.
  };

  void Look(Actions& actions);
  void Expired(Actions& actions);
  void StartAbort(const AbortReceived& event, Actions& actions);
  void Withdraw(Actions& actions);

  HeldByApp held_;
  BranchPhase phase_ = BranchPhase::kOpen;  // Valid until the finishing statement is sent.
  PendingVote vote_;
  Listed listed_ = Listed::kYes;
  // State after ABORT was received:
  bool told_abort_ = false;
  bool grace_ = false;    // The application has a grace period to roll back.
  bool looking_ = false;  // It is not known yet whether the branch is prepared.
  uint32_t attempt_ = 0;  // Counts lookup retries.
  Ending ending_;
};

}  // namespace assent::agent
