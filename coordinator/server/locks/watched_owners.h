// Group 0 holds the named locks of all groups. It logs the owning transactions, and each owner's
// group logs when it has ended (docs/internals/protocols.md, "Several groups").
#pragma once

#include <chrono>
#include <set>
#include <vector>

#include "coordinator/server/state/node.h"
#include "coordinator/server/transactions/live_transactions.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class WatchedOwners {
 public:
  // All owners are logged again at this interval: notes can be missed, and a new leader has none.
  static constexpr std::chrono::seconds kAgain{1};

  WatchedOwners(Node& node, const LiveTransactions& live) : node_(node), live_(live) {}

  // ---- In group 0 ----
  // A transaction of another group holds a lock, or has asked for one.
  void Watch(const Gtrid& gtrid);
  void Forget(const Gtrid& gtrid) { elsewhere_.erase(gtrid); }

  // ---- In the others ----
  // Group 0 watches these transactions, which may belong to any group.
  void Asked(const std::vector<Gtrid>& gtrids);
  // It was decided, or its END was applied.
  void Changed(const Gtrid& gtrid) {
    if (asked_.contains(gtrid)) changed_.push_back(gtrid);
  }

  // After each batch of events.
  void GoOn();
  void OnLeadershipLost();

 private:
  bool IsOver(const Gtrid& gtrid) const;

  Node& node_;
  const LiveTransactions& live_;
  std::set<Gtrid> elsewhere_;
  std::vector<Gtrid> unnamed_;  // Watched, but not logged yet.
  MonotonicTime again_{};
  std::set<Gtrid> asked_;
  std::vector<Gtrid> changed_;  // Watched, and changed since GoOn.
};

}  // namespace assent::coordinator
