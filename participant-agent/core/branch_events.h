// The events and actions of the branch state machines (branch.h).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/types/branch_words.h"
#include "base/types/history.h"
#include "link/words.h"

namespace assent::agent {

using branch::Cause;
using branch::CauseName;
using branch::Decision;
using branch::JournalWord;
using link::BranchState;
using link::Vote;
// A no, with what an operator needs.
using Refusal = link::BranchFailure;

// ---- What can happen ----------------------------------------------------------------------------

// Statements (or the database's START) run on the session.
struct WorkBegan {
  // They are all the work of the branch: if they succeed, the session prepares it at once, and
  // whoever called for them hears the vote (AnswerVote).
  bool prepares = false;
};
struct PrepareAsked {
  bool room = true;  // False: the database has no slot left for a prepared branch.
};
struct PrepareAnswered {
  Vote vote = Vote::kNo;
  std::string evidence;
  Refusal refusal;
  bool session_lost = false;  // With a no: it is not known whether the branch got prepared.
  bool attached = false;      // With a yes: the branch stays tied to its session.
  history::Stamp stamp{};
};
struct WorkEnded {
  // Set: a statement failed and dooms the branch, or the session was lost.
  std::optional<Refusal> failure;
  bool session_lost = false;
  std::optional<PrepareAnswered> prepared;  // The session went on and prepared it.
};
struct SessionRolledBack {
  bool session_lost = false;
};
struct DeadlinePassed {};
struct LaterEpochAnnounced {};  // The epoch that issued the gtrid is over.
struct CommitTold {
  std::string evidence;
  // What a listing told of the branch: after END nobody else may know.
  std::string listed = {};
};
struct AbortTold {
  std::string evidence;
  // What a listing told of the branch, if no vote did: it may show that a person has ended it.
  std::string listed = {};
  // App-held, and its own session may still roll it back: not taken from it before the grace ends.
  bool grace = false;
  bool deadlock = false;  // It ends one.
};
// An operator has it ended so, against the decision that it was told, and is on record with that.
struct Overruled {
  Decision decision = Decision::kAbort;
};
struct FinishAnswered {
  branch::Finish finish = branch::Finish::kTransient;
  std::string detail;
  bool on_session = false;    // The session of the branch answered, not the finish pool.
  bool session_lost = false;  // With on_session.
  bool no_effect = false;     // The verb surely did nothing: never sent, or refused.
};
// The answer to ReachDatabase.
struct DatabaseReached {};
// A complete listing of the database lacks the branch, and not by this agent's doing.
struct Vanished {};
// A listing that began after the last change of phase shows the branch as prepared.
struct StillListed {};
struct LeaderCame {};  // A leader said hello: what it may have missed is said again.

// App-held branches only.
struct VoteAsked {};  // By the application itself, with BranchService.Vote.
struct LookedUp {
  bool prepared = false;  // By a server that has proved to be the primary.
  std::string evidence;   // With prepared.
  Refusal refusal;        // Without.
  history::Stamp stamp{};
};
struct LookFailed {
  // Set: an administrator must act before the database can be asked. Otherwise it is away.
  std::optional<Refusal> refusal = {};
};
struct GracePassed {};     // The application had its time to roll back by itself.
struct StillUndecided {};  // The coordinator, asked about it, has not decided yet.

using BranchEvent =
    std::variant<WorkBegan, WorkEnded, PrepareAsked, PrepareAnswered, SessionRolledBack,
                 DeadlinePassed, LaterEpochAnnounced, CommitTold, AbortTold, Overruled,
                 FinishAnswered, DatabaseReached, Vanished, StillListed, LeaderCame, VoteAsked,
                 LookedUp, LookFailed, GracePassed, StillUndecided>;

// ---- What must happen next, in this order -----------------------------------------------------

struct InterruptWork {};    // Cancel the statement that runs; its end is still to be awaited.
struct RunPrepare {};       // On the session.
struct RollBackSession {};  // Roll the unprepared branch back on its session.
struct ReleaseSession {
  bool lost = false;  // Close it; otherwise it is free for the next branch.
};
// To the coordinator.
struct SendVote {
  Vote vote = Vote::kNo;
  std::string evidence;
  Refusal refusal;
};
// To the caller at this agent's own door: of Vote, or of the work that was to prepare.
struct AnswerVote {
  Vote vote = Vote::kNo;
  std::string evidence;
  Refusal refusal;
};
struct SendLost {
  Refusal refusal;
};
struct WriteWill {};
struct WriteDone {
  bool inferred = false;    // The branch was absent, and the journal had only WILL.
  bool by_journal = false;  // The database had no evidence either.
};
// Our verbs surely did nothing: after a restart, WILL must not take the credit for somebody else's.
struct EraseWill {};
struct FinishOnSession {
  Decision decision = Decision::kAbort;
  std::string evidence;
  JournalWord word = JournalWord::kNothing;
};
struct FinishInPool {
  Decision decision = Decision::kAbort;
  std::string evidence;
  JournalWord word = JournalWord::kNothing;
  uint32_t attempt = 0;  // 0: at once; more: after a back-off that grows with it.
  bool slowly = false;   // An administrator must act first.
  // Decided long ago: those that somebody waits for go first. Its place among others of the kind.
  std::optional<size_t> behind;
};
// Wait as a FinishInPool of this attempt would, and for a session with the database.
struct ReachDatabase {
  uint32_t attempt = 0;
  bool slowly = false;
};
// What became of the decision: COMMITTING (not done yet; the detail says what it waits for), or how
// the branch ended.
struct SendFinished {
  BranchState state = BranchState::kCommitting;
  std::string detail;
  bool unlisted = false;  // As in link::FinishReported.
};
// See whether the database lists the app-held branch as prepared.
struct LookUp {
  uint32_t attempt = 0;  // As of FinishInPool.
};
// Answer with GracePassed when the application has had its time.
struct AwaitApplication {};

using BranchAction =
    std::variant<InterruptWork, RunPrepare, RollBackSession, ReleaseSession, SendVote, AnswerVote,
                 SendLost, WriteWill, WriteDone, EraseWill, FinishOnSession, FinishInPool,
                 ReachDatabase, SendFinished, LookUp, AwaitApplication>;

// What makes a branch app-held, as far as the protocol cares.
struct HeldByApp {
  bool finishes = false;  // Its own session ends it once it has heard the decision.
};

enum class BranchPhase : uint8_t {
  kOpen,
  kPreparing,
  kPrepared,
  kFinishing,    // A decision is being carried out in the database.
  kRollingBack,  // Unprepared, and on its way to kGone.
  kFinished,     // The decision is carried out, or the branch ended otherwise.
  kGone,         // Over without a decision: no vote, read-only vote, lost.
};
std::string_view PhaseName(BranchPhase phase);

}  // namespace assent::agent
