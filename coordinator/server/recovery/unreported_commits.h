// Shortens a commit barrier's wait for applications that have committed their branches, but report
// late or never. finish_grace protects a session that holds a prepared branch, so it can end once
// the database no longer lists the branch. The agent then establishes the outcome as usual.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "coordinator/server/recovery/inspections.h"
#include "coordinator/server/transactions/finishing_transactions.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class UnreportedCommits {
 public:
  UnreportedCommits(Node& node, FinishingTransactions& finishing, Inspections& inspections)
      : node_(node), finishing_(finishing), inspections_(inspections) {}

  // Call after each batch of events while waiting for these resources (empty: all).
  void Check(const std::set<std::string>& resources);

 private:
  // False if an application may still hold one of the branches.
  bool Take(const std::vector<Gid>& asked, const Inspections::Findings& findings);
  void PauseFor(Duration pause);

  Node& node_;
  FinishingTransactions& finishing_;
  Inspections& inspections_;
  bool asking_ = false;
  MonotonicTime next_at_{};
};

}  // namespace assent::coordinator
