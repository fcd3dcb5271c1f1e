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
class VoterTable {
 public:
  // Callbacks into the driver.
  class Branches {
   public:
    virtual ~Branches() = default;
    // Whether this agent holds the branch, and it was not asked for its vote yet.
    virtual bool IsUnasked(const Gid& gid) = 0;
    // The vote is permanently no, so the branch rolls back.
    virtual void GiveUp(const Gid& gid) = 0;
    // The voters have decided the outcome; no other notification follows.
    virtual void End(const Gid& gid, quorum::Value outcome) = 0;
  };
  using Answered = std::function<void(link::VoterReplied)>;

  VoterTable(Journal& journal, Branches& branches);
  // Without peers, this agent terminates no transaction without a coordinator.
  void AskWith(VoterPeers& peers) { peers_ = &peers; }

  // The branch is asked for its vote. False: it has refused, and its vote is no.
  bool Bind(const Gid& gid, const std::vector<quorum::VoterPlace>& voters);
  // Runs `send` once the vote may be sent.
  void Vote(const link::VoteCast& vote, std::function<void()> send);
  // `answered` runs once, when the answer may be sent.
  void Ask(const link::VoterAsked& asked, const Answered& answered);
  // `reply` runs once, when all answers may be sent.
  void AskAll(const std::vector<link::VoterAsked>& asks,
              const std::function<void(std::vector<link::VoterReplied>)>& reply);
  void Take(const link::VoterReplied& reply);

  // The coordinator has delivered the outcome.
  void Learn(const Gid& gid, quorum::Value outcome);
  void Forget(const Gid& gid);

  bool Has(const Gid& gid) const { return seats_.contains(gid); }
  // Whether the branch voted read-only. The database keeps no trace of such a branch.
  bool IsReader(const Gid& gid) const;
  const std::unordered_map<Gid, quorum::Voter>& all() const { return seats_; }

  // Counters of the termination protocol, since startup.
  struct Counts {
    uint64_t ballots = 0;    // Ballots sent to voters.
    uint64_t committed = 0;  // Transactions that it brought to this outcome.
    uint64_t aborted = 0;
  };
  const Counts& counts() const { return counts_; }

  // `led`: whether the leader of a group is reachable. Returns when the next action is due.
  MonotonicTime Tick(MonotonicTime now, const std::function<bool(uint32_t group)>& led);
  // Sends the batched requests to other agents.
  void Flush();

  // How long agents wait for a leader before proceeding without one.
  static constexpr Duration kPatience = std::chrono::milliseconds(1'500);

 private:
  // Runs the termination protocol for the transactions of a group.
  MonotonicTime Terminate(uint32_t group, MonotonicTime now);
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
  // When each group in which this agent has voted lost its leader; nullopt while it has one.
  std::map<uint32_t, std::optional<MonotonicTime>> unled_since_{{0, std::nullopt}};
};

}  // namespace assent::agent
