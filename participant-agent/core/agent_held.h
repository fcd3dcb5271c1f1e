// A branch on a session of this agent, or one that was found prepared without a session:
//
//   OPEN -> PREPARING -> PREPARED -> FINISHING -> FINISHED
//     `------ROLLING BACK------> GONE (voted no, read-only, or lost)
//
// The agent never rolls back a prepared branch on its own: only a decision ends it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "participant-agent/core/branch_events.h"
#include "participant-agent/core/ending.h"
#include "participant-agent/core/pending_vote.h"

namespace assent::agent {

class AgentHeld {
 public:
  // An open branch on a session.
  AgentHeld() = default;
  // A branch that was found prepared; see Branch::Adopted.
  AgentHeld(const std::string& evidence, JournalState word, std::string listed);

  BranchPhase phase() const;
  bool working() const { return session_ == Session::kWorks; }
  bool has_session() const { return session_ != Session::kNone; }
  // Why the running statement was cancelled; nullopt if it was not.
  std::optional<Refusal> interrupted() const;
  const Ending& ending() const { return ending_; }
  const Refusal& refusal() const { return vote_.refusal; }

  using Actions = std::vector<BranchAction>;
  Actions On(const WorkBegan& event);
  Actions On(const WorkEnded& event);
  Actions On(const PrepareAsked& event);
  Actions On(const PrepareAnswered& event);
  Actions On(const SessionRolledBack& event);
  Actions On(const DeadlinePassed& event);
  Actions On(const LaterEpochAnnounced& event);
  Actions On(const CommitReceived& event);
  Actions On(const AbortReceived& event);
  Actions On(const Overruled& event);
  Actions On(const FinishAnswered& event);
  Actions On(const DatabaseReached& event);
  Actions On(const StillListed& event);
  Actions On(const Vanished& event);
  Actions On(const LeaderConnected& event);
  // The other events apply only to app-held branches.
  template <typename Other>
  Actions On(const Other&) {
    return {};
  }

 private:
  enum class Session : uint8_t {
    kNone,
    kIdle,
    kWorks,  // A statement is running, and WorkEnded will follow.
    kHolds,  // The prepared branch is attached to it.
  };

  // Votes NO and rolls an open branch back, after interrupting any running statement.
  void GiveUp(Refusal refusal, Actions& actions);
  void RollBack(Actions& actions);
  void Expired(std::string code, std::string why, Actions& actions);
  void TellVote(Actions& actions);
  void Release(bool lost, Actions& actions);
  void Over(Actions& actions);
  void Start(Decision decision, Actions& actions);

  BranchPhase phase_ = BranchPhase::kOpen;  // Up to the vote; ending_ has the later phases.
  Session session_ = Session::kIdle;
  PendingVote vote_;
  std::optional<Refusal> expired_;  // It has expired, but the running work may still prepare it.
  bool unclear_ = false;            // Voted NO, but may be prepared nevertheless.
  bool told_abort_ = false;
  bool vanished_ = false;  // Voted YES; the vote is withdrawn unless it already counts.
  Ending ending_;
};

}  // namespace assent::agent
