// When transactions began, by which the youngest of a deadlock is chosen. Only its own group knows
// that of a transaction, so group 0 asks the others (docs/internals/protocols.md, "Several
// groups").
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <vector>

#include "coordinator/server/state/node.h"
#include "coordinator/server/transactions/live_transactions.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class TransactionAges {
 public:
  // A group that is silent for so long has probably lost its leader, and its transactions with it.
  // They count as the youngest, so that no other is aborted in their place.
  static constexpr std::chrono::milliseconds kPatience{250};
  // For so long, and so long an answer is kept. Then they are asked about again.
  static constexpr std::chrono::seconds kKept{2};

  TransactionAges(Node& node, const LiveTransactions& live) : node_(node), live_(live) {}

  // Of one that is undecided, by this node's clock. Nothing: its group is being asked.
  std::optional<MonotonicTime> BegunAt(const Gtrid& gtrid);
  // kHowOld and kAges.
  void Hear(const GroupNote& note);
  // After each batch of events; also kOtherGroups. True: BegunAt knows more than it did.
  bool GoOn();

 private:
  struct Asked {
    MonotonicTime at;
    std::optional<MonotonicTime> begun;

    bool IsStale(MonotonicTime now) const { return begun && at + kKept <= now; }
  };

  void Answer(const std::vector<Gtrid>& gtrids);

  Node& node_;
  const LiveTransactions& live_;
  std::map<Gtrid, Asked> asked_;
  std::vector<Gtrid> to_ask_;
  std::optional<MonotonicTime> look_again_;  // At those that have no answer.
  bool has_news_ = false;
};

}  // namespace assent::coordinator
