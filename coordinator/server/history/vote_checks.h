// Lets a yes count only if its branch is prepared on the generation's server
// (docs/internals/history.md, "Votes").
#pragma once

#include <map>
#include <vector>

#include "coordinator/server/history/history_keeper.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class VoteChecks {
 public:
  // Distinguishes its requests from those of a HistoryWatch.
  static constexpr uint64_t kRequestBit = uint64_t{1} << 63;

  VoteChecks(Node& node, LiveTransactions& live, HistoryKeeper& histories)
      : node_(node), live_(live), histories_(histories) {}

  // Sets the stamps from the evidence and the positions. Removes the tickets whose position is
  // unreadable, as that of a read-only server is. Idempotent.
  void ReadStamps(std::vector<Ticket>& tickets) const;
  // Removes the tickets whose branches an agent must vote for.
  void Filter(std::vector<Ticket>& tickets);
  // Delivers the vote to its live transaction, now or after verifying it.
  void Deliver(const AgentRegistry::Link& link, const VoteCast& vote);
  void Take(LinkId link, const history::Report& report);
  // After each batch.
  void GoOn();

 private:
  struct Held {
    VoteReceived vote;
    LinkId from = 0;
    LinkId asked = 0;
    uint64_t request = 0;
    size_t probe = 0;
    MonotonicTime due{};
  };

  bool IsCurrent(const Gid& gid, const history::Stamp& stamp) const;
  // Both are for a session's own vote.
  bool ReadPosition(Ticket& ticket) const;
  bool LacksPosition(const Ticket& ticket) const;
  bool HasOlderAgent(const std::string& resource);
  // Returns whether the vote was delivered.
  bool Settle(Held& held, std::map<std::pair<LinkId, std::string>, history::Query>& queries);
  void Refuse(const Held& held, const std::string& why);

  Node& node_;
  LiveTransactions& live_;
  HistoryKeeper& histories_;
  std::map<Gid, Held> held_;
};

}  // namespace assent::coordinator
