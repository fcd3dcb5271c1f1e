// Lists idle branches that still hold locks, for operators: decided transactions that have not
// finished, and orphans, which will never finish automatically.
#pragma once

#include "coordinator/server/recovery/inspections.h"
#include "coordinator/server/state/node.h"
#include "coordinator/server/transactions/finishing_transactions.h"
#include "coordinator/server/transactions/live_transactions.h"
#include "coordinator/server/transactions/recorded_transactions.h"
#include "coordinator/server/transactions/views.h"

#include "coordinator/server/recovery/messages.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class InDoubt {
 public:
  struct Parts {
    const LiveTransactions& live;
    const FinishingTransactions& finishing;
    const RecordedTransactions& recorded;
    const Views& views;
    Inspections& inspections;
  };

  InDoubt(Node& node, Parts parts) : node_(node), parts_(parts) {}

  void Show(InDoubtCall& call);
  void Show(OrphansCall& call);

 private:
  // One page of matching transactions, oldest first.
  std::vector<Gtrid> Find(const InDoubtCall& call, const Inspections::Findings& findings,
                          bool* more) const;
  // `findings`: of all databases and agents, or empty if the call does not need them.
  void Respond(InDoubtCall& call, const Inspections::Findings& findings);
  void AddFindings(const Inspections::Findings& findings, InDoubtView* view) const;
  OrphansAnswer OrphansOf(const Inspections::Findings& findings) const;
  std::optional<InDoubtView> ViewOf(const Gtrid& gtrid, std::optional<Refusal>* refusal) const;
  // Time since the decision, if known.
  std::optional<Duration> Decided(const Gtrid& gtrid) const;
  // nullopt if the branch will finish automatically.
  std::optional<std::string> WhyOrphan(const Gid& gid, const Inspections::Findings& findings) const;

  Node& node_;
  const Parts parts_;
};

}  // namespace assent::coordinator
