// Combines the log with the answers of databases and agents into the evidence about a transaction.
#pragma once

#include <string>
#include <vector>

#include "coordinator/core/recovery/advice.h"
#include "coordinator/server/recovery/inspections.h"
#include "coordinator/server/state/node.h"
#include "coordinator/server/transactions/finishing_transactions.h"
#include "coordinator/server/transactions/recorded_transactions.h"

namespace assent::coordinator {

struct EvidenceSources {
  const Node& node;
  const FinishingTransactions& finishing;
  const RecordedTransactions& recorded;
};

// The branches that the log names.
std::vector<link::InspectedBranch> RecordedBranches(const EvidenceSources& sources,
                                                    const Gtrid& gtrid);

// `findings` must come from Inspections::AskAll.
Evidence CollectEvidence(const EvidenceSources& sources, const Gtrid& gtrid,
                         const Inspections::Findings& findings);

// Why an agent fails to roll the branch back. Empty if none reports that.
std::string RollbackError(const Gid& gid, const Inspections::Findings& findings);

// Lets agents forget transactions with a lost decision, if `findings` are complete and show that
// nothing is left to resolve.
void ReleaseEvidence(Node& node, const Inspections::Findings& findings);

}  // namespace assent::coordinator
