// Drives a three-phase commit to its outcome (docs/internals/protocols.md 7.2). The proposer is the
// leader that began the transaction, with ballot 0, or else a later leader or any agent that is
// waiting for a leader, with higher ballots.
//
// Pure. A proposer has no durable state, so a crash merely stops it.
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

  // `voters` is odd, and any majority decides. `own` must be unique to this proposer. Only ballots
  // higher than `above` are used: a party that proposes again for a transaction must start above
  // its last ballot, because a ballot may have only one value.
  Proposer(size_t voters, uint64_t own, Ballot above = {});

  // Ballot 0: the pre-commit. Only for the leader that began the transaction, once every voter has
  // voted YES and the group has logged QBEGIN.
  std::vector<Ask> PreCommit();
  // Starts a ballot above all those seen, and asks the voters for their accepted proposals.
  std::vector<Ask> Elect();
  std::vector<Ask> Take(size_t voter, const Answer& answer);
  // Repeats the request to the voters that have not answered.
  std::vector<Ask> Again();

  // Once known, it never changes. The caller announces it to all voters.
  const std::optional<Value>& outcome() const { return outcome_; }
  // A higher ballot has appeared. Wait a random time and Elect again, unless the outcome arrives.
  bool outranked() const { return stage_ == Stage::kOutranked; }
  const Ballot& ballot() const { return ballot_; }

  // For progress reports (progress.h).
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
  void On(size_t, const VoteUnknown&) {}

  void Propose(Value value);
  bool Quorum() const;
  std::vector<Ask> Asks() const;

  uint64_t own_;
  Stage stage_ = Stage::kIdle;
  Ballot ballot_;
  Ballot seen_;                 // The highest ballot seen.
  std::vector<bool> answered_;  // By voter: whether it has answered this stage's request.
  std::vector<std::optional<Answer>> heard_;
  std::optional<Proposal> newest_;  // The highest accepted proposal in the promises.
  size_t commits_ = 0;              // The number of promises whose accepted value is commit.
  Value value_ = Value::kAbort;
  std::optional<Value> outcome_;
};

}  // namespace assent::quorum
