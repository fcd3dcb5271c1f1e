// Protocol rules that combine a branch's state with the journal's records.
#pragma once

#include "link/messages.h"
#include "participant-agent/core/branch.h"
#include "participant-agent/core/recovery_scan.h"
#include "quorum/voter.h"

namespace assent::agent {

// A three-phase branch is never prepared early: only PREPARE carries the list of voters, which the
// agents need to finish without a coordinator. Nor is a branch of a parallel commit: an early
// PREPARE can follow a failed statement, and RecalledVote would count it.
inline bool IsPreparedLater(const Gid& gid) {
  return gid.bqual.mode == Mode::kQuorum || gid.bqual.mode == Mode::kParallel;
}

// The vote of a parallel commit, for a later leader (protocols.md 5.7). NO only if the first leader
// has received no YES, and never will. nullopt: not known yet. `branch` is null if it is not in
// memory.
std::optional<link::VoteCast> RecalledVote(const Gid& gid, const Branch* branch, bool restarted,
                                           const RecoveryScan& scan);

// Whether a branch without a voter record may refuse to vote. One that is being finished has voted,
// possibly before the agent restarted.
inline bool MayRefuseVote(const Branch& branch) {
  return branch.phase() != BranchPhase::kFinishing && branch.phase() != BranchPhase::kFinished;
}

// DONE can withdraw a hazard, so WILL alone must not turn into it (protocols.md 10.2).
// `has_evidence`: the database or its witness table records how branches ended.
inline bool IsCommitProven(const WriteDone& done, bool has_evidence) {
  return !done.inferred || (has_evidence && !done.by_journal);
}

// Qualifies a branch's report with the limits of its evidence.
struct FinishEvidence {
  JournalState word = JournalState::kNothing;
  bool rollback_unproven = false;  // See RollbackProof.
  bool commit_undone = false;      // A hazard that was prepared again after its commit.
};
link::FinishReported FinishReport(const Gid& gid, const SendFinished& action,
                                  const FinishEvidence& evidence);

// These repeat a journal entry to a new leader, because its forget may have been lost. A leader
// that has logged END replies with another. `branch` is null if it is not in memory.
void RepeatCommit(const Gid& gid, JournalState word, const Branch* branch, bool is_voter,
                  link::AgentInput* out);
void RepeatVote(const Gid& gid, const quorum::Voter& voter, const Branch* branch, JournalState word,
                link::AgentInput* out);

// A voter's evidence about a lost decision (protocols.md 10.1).
link::BranchFact FactOfVoter(const Gid& gid, const quorum::Voter& voter);

// The input of RecoveryScan for a branch in memory, and for one known only from the journal.
Known KnownOf(const Branch& branch, MonotonicTime since);
Known KnownOf(JournalState word);

}  // namespace assent::agent
