// A branch on a session of the application, which works in it and prepares it
// (docs/internals/protocols.md 5):
//
//   OPEN -> PREPARING (looked up) -> PREPARED -> FINISHING -> FINISHED
//                     `-> GONE (not there: the next who asks makes it look again)
//
// The agent votes yes only for what it has just seen in the database, and a no binds nobody. The
// branch is never lost with its agent.
#pragma once

#include <cstdint>
#include <vector>

#include "participant-agent/core/branch_events.h"
#include "participant-agent/core/ending.h"
#include "participant-agent/core/pending_vote.h"

namespace assent::agent {

class AppHeld {
 public:
  // `word`: what the journal says of it.
  AppHeld(HeldByApp held, JournalWord word) : held_(held), ending_(word) {}
  // It is being finished already, by who did not know that an application holds it.
  AppHeld(HeldByApp held, Ending under_way);

  BranchPhase phase() const;
  bool app_finishes() const { return held_.finishes; }
  const Ending& ending() const { return ending_; }
  const Refusal& refusal() const { return vote_.refusal; }

  using Actions = std::vector<BranchAction>;
  Actions On(const VoteAsked& event);
  Actions On(const PrepareAsked& event);
  Actions On(const LookedUp& event);
  Actions On(const LookFailed& event);
  Actions On(const DeadlinePassed& event);
  Actions On(const LaterEpochAnnounced& event);
  Actions On(const CommitTold& event);
  Actions On(const AbortTold& event);
  Actions On(const GracePassed& event);
  Actions On(const Overruled& event);
  Actions On(const FinishAnswered& event);
  Actions On(const DatabaseReached& event);
  Actions On(const StillListed& event);
  Actions On(const Vanished& event);
  Actions On(const StillUndecided& event);
  Actions On(const LeaderCame& event);
  // The others happen on sessions of this agent alone.
  template <typename Other>
  Actions On(const Other&) {
    return {};
  }

 private:
  // A yes that was given and is not true any more.
  enum class Listed : uint8_t {
    kYes,
    kNo,         // As it should be, if its application has ended it.
    kWithdrawn,  // The coordinator was told that it is lost.
  };

  void Look(Actions& actions);
  void Expired(Actions& actions);
  void StartAbort(const AbortTold& event, Actions& actions);
  void Withdraw(Actions& actions);

  HeldByApp held_;
  BranchPhase phase_ = BranchPhase::kOpen;  // Until the verb that ends it is sent.
  PendingVote vote_;
  Listed listed_ = Listed::kYes;
  // Told to abort:
  bool told_abort_ = false;
  bool grace_ = false;    // Its application is given time.
  bool looking_ = false;  // Not known yet whether anything is prepared.
  uint32_t attempt_ = 0;  // Of looks.
  Ending ending_;
};

}  // namespace assent::agent
