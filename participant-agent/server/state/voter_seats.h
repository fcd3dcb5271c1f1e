// This agent's voters in three-phase commits (docs/internals/protocols.md 7): journals their state,
// answers ballots, and runs the termination protocol while there is no leader.
#pragma once

#include <functional>
#include <map>
#include <random>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/clock.h"
#include "link/messages.h"
#include "participant-agent/core/termination.h"
#include "participant-agent/journal/journal.h"
#include "participant-agent/server/state/voter_peers.h"
#include "quorum/voter.h"

namespace assent::agent {

// Not thread-safe: the driver thread only.
class VoterSeats {
 public:
  // What it needs of the driver.
  class Branches {
   public:
    virtual ~Branches() = default;
    // Whether this agent holds the branch, and it was not asked for its vote yet.
    virtual bool IsUnasked(const Gid& gid) = 0;
    // The vote is no for ever: the branch rolls back.
    virtual void GiveUp(const Gid& gid) = 0;
    // The voters have decided it, and nobody else will say so.
    virtual void End(const Gid& gid, quorum::Value outcome) = 0;
  };
  using Answered = std::function<void(link::VoterReplied)>;

  VoterSeats(Journal& journal, Branches& branches);
  // Without any, this agent ends nothing without a coordinator.
  void AskWith(VoterPeers& peers) { peers_ = &peers; }

  // The branch is asked for its vote. False: it has refused, and its vote is no.
  bool Bind(const Gid& gid, const std::vector<quorum::VoterPlace>& voters);
  // Runs `send` once the vote may leave.
  void Vote(const link::VoteCast& vote, std::function<void()> send);
  // `answered` runs once, when the answer may leave.
  void Ask(const link::VoterAsked& asked, const Answered& answered);
  // `reply` runs once, when all answers may be sent.
  void AskAll(const std::vector<link::VoterAsked>& asks,
              const std::function<void(std::vector<link::VoterReplied>)>& reply);
  void Take(const link::VoterReplied& reply);

  // The coordinator has told the outcome.
  void Learn(const Gid& gid, quorum::Value outcome);
  void Forget(const Gid& gid);

  bool Has(const Gid& gid) const { return seats_.contains(gid); }
  // The database keeps no trace of it.
  bool IsReader(const Gid& gid) const;
  const std::unordered_map<Gid, quorum::Voter>& all() const { return seats_; }

  // What it did without a coordinator, since the start.
  struct Counts {
    uint64_t ballots = 0;    // In which it has asked voters.
    uint64_t committed = 0;  // Transactions that it brought to this outcome.
    uint64_t aborted = 0;
  };
  const Counts& counts() const { return counts_; }

  // `led`: a coordinator that leads can be asked. Answers when there is something to do again.
  MonotonicTime Tick(MonotonicTime now, bool led);
  // Sends what has gathered for other agents.
  void Flush();

  // So long agents wait for a leader before they go on without one.
  static constexpr Duration kPatience = std::chrono::milliseconds(1'500);

 private:
  void Send(const Gtrid& gtrid, const std::vector<Termination::Ask>& asks);
  void EndIfDecided(const Gtrid& gtrid, Termination& termination);
  Duration Pause();

  Journal& journal_;
  Branches& branches_;
  VoterPeers* peers_ = nullptr;
  std::unordered_map<Gid, quorum::Voter> seats_;
  // Kept until their branches are forgotten: a ballot must not be used twice.
  std::map<Gtrid, Termination> terminations_;
  std::map<std::string, std::vector<link::VoterAsked>> gathered_;  // By address.
  std::mt19937_64 random_;
  Counts counts_;
  MonotonicTime unled_since_{};
  bool led_ = true;
};

}  // namespace assent::agent
