// Handing the lead over to another node. What lives at this leader would abort under the next one,
// so it gets time to end first; meanwhile no transaction begins.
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
  // The log is told once nothing is alive, or its time is up.
  void GoOn(bool in_time);
  void Answered(const Status& status);
  void LeadLost();

 private:
  struct Transfer {
    uint64_t to = 0;
    bool spares_live = false;
    std::vector<Reply<MembershipAnswer>> replies;
    std::optional<TimerQueue::Id> drain_timer;
    bool asked = false;  // The log has been told; before, live transactions end.
  };

  Node& node_;
  const LiveTransactions& live_;
  std::optional<Transfer> transfer_;
};

}  // namespace assent::coordinator
