// What every commit protocol has in common, from Begin to the last vote: the life of one global
// transaction at the leader that issued it (docs/internals/protocols.md 1.2 and 4.1). Branches are
// registered until Commit arrives; then each is prepared and votes. What follows is the protocol's
// own: two_phase.h, three_phase.h, stage_recovery.h.
//
// Pure: told what happened, it answers what must happen next. It cannot wait, fail to send, or look
// at the time.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "coordinator/core/types.h"
#include "quorum/ballot.h"

namespace assent::coordinator {

// Branches of one transaction, and attempts of one branch. More are refused.
inline constexpr uint32_t kBranchesMax = 64;
inline constexpr uint32_t kAttemptsMax = 64;

// Names one request to register, so that a repeat is answered alike: chosen by the agent, unique
// within its incarnation; or chosen by the client that calls AddBranch.
struct RegistrationId {
  uint64_t agent_incarnation = 0;
  uint64_t request = 0;
  std::string open_id{};

  auto operator<=>(const RegistrationId&) const = default;
};

// ---- What can happen --------------------------------------------------------------------------

struct NewBranch {
  std::string resource;
  std::optional<AppHeld> app_held;
  // Otherwise: the incarnation of the agent that holds its session. Only its votes count.
  uint64_t holder = 0;
};
// Begin named these branches, at most kBranchesMax. They get the numbers 0, 1, ... in this order.
struct RegisterAtBegin {
  std::vector<NewBranch> branches;
};
// An agent opened (or will open) a session for this transaction, or the application named one of
// its own. `again` is a gid of this transaction whose PREPARE had an unclear end: its branch gets a
// fresh attempt, and the vote of the old one is void.
struct Register {
  RegistrationId id;
  NewBranch branch;
  std::optional<Gid> again;
};
// Again with more tickets while votes are awaited: those count too. A ticket never adds a branch,
// and counts only for the newest attempt of one.
struct CommitAsked {
  std::vector<Ticket> tickets;
};
struct RollbackAsked {
  std::string message{};  // Names the operator, if the client did not ask for it.
};
// The transaction's own deadline, for which Commit must arrive in time.
struct DeadlinePassed {};
// Who began it has vanished, and nobody else can know what is still to be done.
struct ClientGone {};
// It waits for transactions that wait for it, and no database can see that.
struct DeadlockFound {
  std::string resource;  // Where it waits.
  std::string message;   // For people: who waits for whom.
  bool self = false;     // It waits for another of its own branches.
};
// A join or a part of a batch has failed, or a join has not finished in time (join_table.h).
struct JoinFailed {
  AbortReason reason;
  std::string resource{};  // Where it failed, if known.
};
// A called service will not finish this branch (docs/internals/held-joins.md).
struct BranchReleased {
  Gid gid;
};
// Votes are missing after prepare_timeout. `unreachable`: branches whose agent has no link now.
struct PrepareTimedOut {
  std::vector<Gid> unreachable;
};
struct VoteReceived {
  Gid gid;
  uint64_t agent_incarnation = 0;
  Vote vote = Vote::kNo;
  std::string evidence;
  BranchFailure failure;
  history::Stamp stamp{};
};
// A branch is gone before it was decided: the agent says so.
struct BranchLost {
  Gid gid;
  BranchFailure failure;
};
// The agent that holds a branch's session is there with another incarnation.
struct HolderRestarted {
  Gid gid;
  BranchFailure failure;
};
// The decision table has seen our entry: `accepted`, or ignored for the reason given.
struct DecisionApplied {
  bool accepted = false;
  AbortCause why_not = AbortCause::kPresumed;
};
// The log wrote nothing, and never will.
struct ProposalRefused {};
// Leadership was lost midway; only what is applied later can tell.
struct ProposalInDoubt {};
// An entry or snapshot of a later term was applied here, and our record was not among those before.
struct LaterTermApplied {};

// Three-phase commit: the decision table has seen the record of its voters; one of
// them has answered; some have not for a while.
struct BeginApplied {
  bool accepted = false;
  AbortCause why_not = AbortCause::kPresumed;
};
struct VoterAnswered {
  size_t voter = 0;  // As of AskVoter.
  quorum::Answer answer;
};
struct AskAgain {};

// One-phase commit alone. The session of the only writer asks for permission to commit.
struct LocalCommitWanted {
  std::vector<Ticket> tickets;
};
// The transaction needs the log, for example because it has asked for a named lock.
struct OnePhaseRuledOut {};
// The result of a granted commit. kUnknown: the database cannot prove it.
struct LocalCommitEnded {
  Outcome outcome = Outcome::kUnknown;
  AbortReason abort{};
};

using Event =
    std::variant<RegisterAtBegin, Register, CommitAsked, RollbackAsked, DeadlinePassed, ClientGone,
                 DeadlockFound, JoinFailed, BranchReleased, PrepareTimedOut, VoteReceived,
                 BranchLost, HolderRestarted, DecisionApplied, ProposalRefused, ProposalInDoubt,
                 LaterTermApplied, BeginApplied, VoterAnswered, AskAgain, LocalCommitWanted,
                 OnePhaseRuledOut, LocalCommitEnded>;

// ---- What must happen next, in this order -------------------------------------------------------

struct AcknowledgeRegistration {
  RegistrationId id;
  Gid gid;
};
enum class RegistrationRefusal {
  kNotActive,        // Commit or Rollback arrived, or the deadline passed.
  kTooManyBranches,  // kBranchesMax.
  kTooManyAttempts,  // kAttemptsMax.
  kUnknownBranch,    // `again` names no branch of this transaction and resource.
  kAppHeld,          // In a three-phase commit.
};
struct RefuseRegistration {
  RegistrationId id;
  RegistrationRefusal why = RegistrationRefusal::kNotActive;
};
struct SendPrepare {
  Gid gid;
  std::optional<AppHeld> app_held;
};
struct ProposeCommit {
  Decision decision;
};
struct SendAbort {
  Gid gid;
  std::optional<AppHeld> app_held;
};
// Log the voters of a three-phase commit, or the abort of a transaction with QBEGIN or STAGE.
struct ProposeBegin {};
struct ProposeAbort {};
// The answer is VoterAnswered. Voters are numbered as the branches are; behind them, where their
// number is even, stands the group.
struct AskVoter {
  size_t voter = 0;
  quorum::Request request;
};
// The outcome is known: tell every client that waits, now or later. The transaction may be dropped
// from the live table after this (a commit goes on in phase two).
struct Settle {
  Outcome outcome = Outcome::kAborted;
  std::optional<AbortReason> abort;
  // COMMITTED without any write: no record exists and none is needed.
  bool read_only = false;
  // Of a three-phase commit whose voters are on record, or may be: all of them, who must hear the
  // outcome and end their branches before anybody forgets it. No record says it yet.
  std::optional<Decision> to_end{};
  bool one_phase = false;  // The database decided, so no phase two follows.
};

using Action = std::variant<AcknowledgeRegistration, RefuseRegistration, SendPrepare, ProposeCommit,
                            SendAbort, ProposeBegin, ProposeAbort, AskVoter, Settle>;

// ---- The core ---------------------------------------------------------------------------------

class CommitProtocol {
 public:
  enum class Phase {
    kActive,
    kPreparing,
    kProposed,  // Nothing that happens here can abort it any more: only what is on record tells.
    kCommitted,
    kAborted
  };
  enum class BranchPhase { kOpen, kPreparing, kYes, kReadOnly, kFailed };
  struct Branch {
    Gid gid;  // The newest attempt.
    std::optional<AppHeld> app_held;
    uint64_t holder = 0;  // As in NewBranch.
    BranchPhase phase = BranchPhase::kOpen;
    std::string evidence;
    history::Stamp stamp{};
    bool voted_itself = false;  // Its session did; no agent has looked.
    BranchFailure failure;
  };

  virtual ~CommitProtocol() = default;

  // Advances by one event. Repeated and late events are expected (messages are resent) and return
  // no actions, except that a repeated Register is answered alike. Not thread-safe: one driver
  // thread owns each instance.
  std::vector<Action> Step(const Event& event);

  const Gtrid& gtrid() const { return gtrid_; }
  const std::string& client_key() const { return client_key_; }
  Mode mode() const { return mode_; }
  Phase phase() const { return phase_; }
  const std::vector<Branch>& branches() const { return branches_; }
  const std::optional<AbortReason>& abort() const { return abort_; }
  // The session that may commit in one phase, or null. The phase is then kProposed.
  virtual const Ticket* granted() const { return nullptr; }
  // Branches whose vote is still awaited.
  std::vector<Gid> Awaited() const;
  // Null unless this is the newest attempt of a branch.
  const Branch* Newest(const Gid& gid) const;
  // The gid that this request was given; null if it was not registered.
  const Gid* RegisteredAs(const RegistrationId& id) const;
  // An attempt that was replaced by a newer one: it will never be committed.
  bool IsVoid(const Gid& gid) const;

 protected:
  CommitProtocol(Mode mode, Gtrid gtrid, std::string client_key);

  // Every branch was asked for its vote just now.
  virtual std::vector<Action> Prepared() { return {}; }
  // Whether a yes that an agent gave to a caller counts.
  virtual bool TakesTickets() const { return true; }
  // Every branch that wrote has voted yes: `decision` lists them, and at least one.
  virtual std::vector<Action> Decide(Decision decision) = 0;
  // As Settle::to_end.
  virtual std::optional<Decision> ToEnd() const { return std::nullopt; }
  // What happens to this protocol alone, such as the fate of what Decide has proposed.
  virtual std::vector<Action> TakeOwn(const Event& event) = 0;

  static bool MayVote(const Branch& branch, uint64_t agent_incarnation);
  void set_phase(Phase phase) { phase_ = phase; }
  void set_branches(std::vector<Branch> branches) { branches_ = std::move(branches); }
  std::vector<Action> Abort(AbortReason reason);

 private:
  std::vector<Action> On(const RegisterAtBegin& event);
  std::vector<Action> On(const Register& event);
  std::vector<Action> On(const CommitAsked& event);
  std::vector<Action> On(const RollbackAsked& event);
  std::vector<Action> On(const DeadlinePassed& event);
  std::vector<Action> On(const ClientGone& event);
  std::vector<Action> On(const DeadlockFound& event);
  std::vector<Action> On(const JoinFailed& event);
  std::vector<Action> On(const BranchReleased& event);
  std::vector<Action> On(const PrepareTimedOut& event);
  std::vector<Action> On(const VoteReceived& event);
  std::vector<Action> On(const BranchLost& event);
  std::vector<Action> On(const HolderRestarted& event);

  // Aborts if that is still possible, and names the newest branch on `resource` as the cause.
  std::vector<Action> AbortAt(const std::string& resource, AbortReason reason);
  Branch* Find(const Gid& gid);
  bool WasGivenOut(const Gid& gid) const;
  const Gid& Add(const NewBranch& asked);
  std::vector<Action> RegisterAgain(const Register& event);
  void Count(const Ticket& ticket);
  std::vector<Action> DecideIfAllVoted();
  std::vector<Action> DecideReadOnly();
  // Once the commit record is on its way to the log, nothing but the log can abort.
  bool MayStillAbort() const;

  const Mode mode_;
  const Gtrid gtrid_;
  const std::string client_key_;
  Phase phase_ = Phase::kActive;
  std::vector<Branch> branches_;  // Index = branch number.
  std::map<RegistrationId, Gid> registrations_;
  std::optional<AbortReason> abort_;
};

}  // namespace assent::coordinator
