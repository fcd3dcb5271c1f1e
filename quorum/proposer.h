// Who brings a three-phase commit to its outcome: the leader that began it, with ballot 0; a later
// leader, or any agent that waits for one, with higher ballots: the steps of
// docs/internals/protocols.md 7.2.
//
// Pure. A proposer keeps nothing on disk: one that dies has just stopped.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "quorum/ballot.h"

namespace assent::quorum {

// Not thread-safe.
class Proposer {
 public:
  struct Ask {
    size_t voter = 0;
    Request request;

    bool operator==(const Ask&) const = default;
  };

  // Of `voters` voters, an odd number, any majority decides. `own` is nobody else's. `above`: no
  // ballot up to here is used; whoever proposes for a transaction again starts above its last one,
  // since a ballot has one value only.
  Proposer(size_t voters, uint64_t own, Ballot above = {});

  // Ballot 0: the pre-commit. Only by the leader that began the transaction, once every voter has
  // voted yes and the group has the transaction on record.
  std::vector<Ask> PreCommit();
  // The next ballot, above all that was seen: what is asked is what has been accepted.
  std::vector<Ask> Elect();
  std::vector<Ask> Take(size_t voter, const Answer& answer);
  // Some answer is late: asks again whoever has not answered.
  std::vector<Ask> Again();

  // Once known it never changes. Tell it to everybody.
  const std::optional<Value>& outcome() const { return outcome_; }
  // A higher ballot has appeared: wait a random time, then Elect again, unless the outcome comes.
  bool outranked() const { return stage_ == Stage::kOutranked; }
  const Ballot& ballot() const { return ballot_; }

  // For people (progress.h).
  enum class Stage : uint8_t { kIdle, kElecting, kProposing, kOutranked };
  Stage stage() const { return stage_; }
  Value value() const { return value_; }
  size_t voters() const { return answered_.size(); }
  size_t answered() const;
  // The last answer of each voter.
  const std::vector<std::optional<Answer>>& heard() const { return heard_; }

 private:
  void On(size_t voter, const Promised& answer);
  void On(size_t voter, const Accepted& answer);
  void On(size_t voter, const Outranked& answer);
  void On(size_t voter, const Decided& answer);
  void On(size_t voter, const Refused& answer);
  void On(size_t, const NoWord&) {}

  void Propose(Value value);
  bool Quorum() const;
  std::vector<Ask> Asks() const;

  uint64_t own_;
  Stage stage_ = Stage::kIdle;
  Ballot ballot_;
  Ballot seen_;                 // The highest of all.
  std::vector<bool> answered_;  // By voter: the question of this stage.
  std::vector<std::optional<Answer>> heard_;
  std::optional<Proposal> newest_;  // Of what those who promised have accepted.
  size_t commits_ = 0;              // So many of them a commit.
  Value value_ = Value::kAbort;
  std::optional<Value> outcome_;
};

}  // namespace assent::quorum
