// The agent's branches: steps each one's state machine (core/branch.h) and performs its actions.
#pragma once

#include <deque>
#include <unordered_map>

#include "participant-agent/core/claims.h"
#include "participant-agent/core/rollback_proof.h"
#include "participant-agent/server/driver/coordinators.h"
#include "participant-agent/server/driver/resources.h"
#include "participant-agent/server/driver/timers.h"
#include "participant-agent/server/state/voter_table.h"

namespace assent::agent {

// The database session that holds an app-held branch.
struct HeldSession {
  std::string connection_id;
  bool finishes = false;
  MonotonicTime named;  // The session had this id no later than this.
};

// Read-only outside BranchTable.
struct LiveBranch {
  Branch core;
  RollbackProof rollback;
  Resource* resource = nullptr;
  Session* session = nullptr;
  std::optional<HeldSession> app;
  std::string open_key;  // Its key in Openings; empty if it was adopted.
  MonotonicTime deadline;
  MonotonicTime since;             // The last change of phase.
  MonotonicTime works_since;       // The start of the latest statement.
  bool started_with_work = false;  // Open ran statements.
  bool left_behind = false;        // Found prepared and already decided: no caller waits for it.
  bool forgotten = false;          // Its forget arrived while it was being finished.
  bool missing = false;            // The application's commit did not find it.
  access::IdentityPtr opener{};    // Null unless Open began it.
  bool read_only = false;
  history::Stamp stamp{};  // Of its first yes.
};

class BranchTable {
 public:
  // Notifies the owners of pending calls and stored replies. Must not change the table.
  class Listener {
   public:
    virtual ~Listener() = default;
    virtual void OnVote(const Gid& gid, const LiveBranch& live, Verdict verdict) = 0;
    virtual void OnOver(const Gid& gid, const LiveBranch& live) = 0;
    virtual void OnErase(const Gid& gid, const LiveBranch& live) = 0;
  };

  BranchTable(const Options& options, Journal& journal, const Clock& clock, Timers& timers,
              Coordinators& coordinators, Resources& resources, VoterTable& seats,
              Listener& listener)
      : options_(options),
        journal_(journal),
        clock_(clock),
        timers_(timers),
        coordinators_(coordinators),
        resources_(resources),
        seats_(seats),
        listener_(listener) {}

  const LiveBranch* Find(const Gid& gid) const;
  const std::unordered_map<Gid, LiveBranch>& all() const { return live_; }
  const Claims& claims() const { return claims_; }

  // Adds a branch that `resource` already counts as open. `session` is null before Enlist.
  void Add(const Gid& gid, Resource& resource, Session* session, const std::string& open_key,
           Duration remaining);
  // One of these two follows Add.
  void Start(StartTask task, access::IdentityPtr opener);
  void Enlist(const Gid& gid, const AppHeldNews& app_held);
  // These add a branch that this process did not open, or has forgotten.
  const LiveBranch& AdoptAppHeld(const Gid& gid, Resource& resource, const AppHeldNews& app_held) {
    return AddAppHeld(gid, resource, SessionOf(app_held));
  }
  const LiveBranch& Adopt(const link::FinishOrder& order, Resource& resource);
  void NoteAppHeld(const Gid& gid, const AppHeldNews& app_held);
  void NoteMissing(const Gid& gid) { live_.at(gid).missing = true; }

  // Steps the branch's state machine and performs its actions. Ignores an unknown gid.
  void Deliver(const Gid& gid, const BranchEvent& event);
  // Runs further statements on the session of a branch that accepts work.
  void Run(const Gid& gid, WorkBegan began, SessionTask task);
  // Ends the work of earlier terms, and repeats each branch's reports to a new leader.
  void OnNewLeader(const Peer& peer);
  // Returns whether the reply belongs to the RollbackProof of a branch.
  bool TakeRollbackProof(const link::InquiryReply& reply, bool latest, bool knows_ends);
  // The database lists a finished branch as prepared again.
  void Relisted(const Gid& gid, Resource& resource);

  // The group has logged the end of the transaction: drops every record of the branch.
  void Forget(const Gid& gid);
  // Drops the branch from memory only.
  void Erase(const Gid& gid);
  void Clear() { live_.clear(); }

 private:
  LiveBranch& AddPrepared(const Gid& gid, Resource& resource, const std::string& evidence);
  LiveBranch& AddAppHeld(const Gid& gid, Resource& resource, const HeldSession& app);
  HeldSession SessionOf(const AppHeldNews& app_held) const;
  adapters::AppHeldBranch AppHeldOf(const Gid& gid, const HeldSession& app) const;
  void Step(const Gid& gid, LiveBranch& live, const BranchEvent& event);
  void Account(const Gid& gid, LiveBranch& live, Branch::Phase before);
  void Retire(const Gid& gid);
  void Perform(const Gid& gid, LiveBranch& live, const InterruptWork& action);
  void Perform(const Gid& gid, LiveBranch& live, const RunPrepare& action);
  void Perform(const Gid& gid, LiveBranch& live, const RollBackSession& action);
  void Perform(const Gid& gid, LiveBranch& live, const ReleaseSession& action);
  void Perform(const Gid& gid, LiveBranch& live, const SendVote& action);
  void Perform(const Gid& gid, LiveBranch& live, const SendLost& action);
  void Perform(const Gid& gid, LiveBranch& live, const WriteCommitIntent& action);
  void Perform(const Gid& gid, LiveBranch& live, const WriteDone& action);
  void Perform(const Gid& gid, LiveBranch& live, const EraseCommitIntent& action);
  void Perform(const Gid& gid, LiveBranch& live, const FinishOnSession& action);
  void Perform(const Gid& gid, LiveBranch& live, const FinishInPool& asked);
  void Perform(const Gid& gid, LiveBranch& live, const ReachDatabase& action);
  void Perform(const Gid& gid, LiveBranch& live, const SendFinished& action);
  void Perform(const Gid& gid, LiveBranch& live, const AnswerVote& action);
  void Perform(const Gid& gid, LiveBranch& live, const LookUp& action);
  void Perform(const Gid& gid, LiveBranch& live, const AwaitApplication& action);

  const Options& options_;
  Journal& journal_;
  const Clock& clock_;
  Timers& timers_;
  Coordinators& coordinators_;
  Resources& resources_;
  VoterTable& seats_;
  Listener& listener_;
  std::unordered_map<Gid, LiveBranch> live_;
  std::deque<Gid> retired_;  // Finished branches, oldest first.
  Claims claims_;
};

}  // namespace assent::agent
