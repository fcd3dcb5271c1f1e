// Transfers leadership to another node. Live transactions would abort under the next leader, so
// they get time to finish first; no transaction begins meanwhile.
#pragma once

#include <optional>
#include <vector>

#include "coordinator/server/state/node.h"
#include "coordinator/server/transactions/live_transactions.h"

#include "coordinator/server/cluster/messages.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class Handover {
 public:
  Handover(Node& node, const LiveTransactions& live) : node_(node), live_(live) {}

  bool under_way() const { return transfer_.has_value(); }
  void Ask(TransferCall& call);
  // Starts the transfer once no transaction is live or the drain times out.
  void GoOn(bool in_time);
  void Answered(const Status& status);
  void OnLeadershipLost();

 private:
  struct Transfer {
    uint64_t to = 0;
    bool spares_live = false;
    std::vector<Reply<MembershipAnswer>> replies;
    std::optional<TimerQueue::Id> drain_timer;
    bool asked = false;  // Draining is over; the log is transferring.
  };

  Node& node_;
  const LiveTransactions& live_;
  std::optional<Transfer> transfer_;
};

}  // namespace assent::coordinator
