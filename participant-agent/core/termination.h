// The termination protocol of one three-phase commit without a coordinator
// (docs/internals/protocols.md 7.2). Pure: time and randomness are inputs.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/ids.h"
#include "quorum/proposer.h"
#include "quorum/voter_place.h"

namespace assent::agent {

// Not thread-safe.
class Termination {
 public:
  struct Ask {
    Bqual voter;
    std::string address;
    quorum::Request request;
  };

  // `voters`: as listed in PREPARE. `own`: as in quorum::Proposer.
  Termination(std::vector<quorum::VoterPlace> voters, uint64_t own)
      : voters_(std::move(voters)), proposer_(voters_.size() | 1, own) {}

  // Asks the voters that have not answered again after `pause`. The pause also keeps rival
  // proposers from preempting each other forever.
  std::vector<Ask> Tick(MonotonicTime now, Duration pause);
  std::vector<Ask> Take(const Bqual& voter, const quorum::Answer& answer);
  // The messages that announce the outcome to every voter. Returned once, when it is known.
  std::vector<Ask> Tell();

  const std::optional<quorum::Value>& outcome() const { return proposer_.outcome(); }
  MonotonicTime due() const { return due_; }
  const quorum::Ballot& ballot() const { return proposer_.ballot(); }

 private:
  // Drops requests to the group, which also has a voter number but can't be asked.
  std::vector<Ask> ToAgents(const std::vector<quorum::Proposer::Ask>& asks) const;

  std::vector<quorum::VoterPlace> voters_;
  quorum::Proposer proposer_;
  MonotonicTime due_{};
  bool told_ = false;
};

}  // namespace assent::agent
