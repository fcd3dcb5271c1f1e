#include "ctl/output/manual_sql.h"

#include <algorithm>
#include <utility>

#include "adapters/common/promotion.h"
#include "base/ids.h"
#include "base/visible.h"

namespace assent::ctl {

std::vector<ManualSql> ManualSqlFor(const v1::Branch& branch) {
  Result<Gid> gid = ParseGid(branch.gid());
  if (!gid.ok()) return {};
  std::vector<ManualSql> all;
  for (const adapters::Kind& kind : adapters::Kinds()) {
    ManualSql sql{adapters::ManualSqlOf(kind, *gid, branch.evidence()), std::string(kind.name)};
    if (kind.name == branch.kind()) return {std::move(sql)};
    all.push_back(std::move(sql));
  }
  return all;
}

v1::Outcome AdvisedOutcome(const v1::Advice& advice, const std::string& gid) {
  if (advice.action() == v1::Advice::ROLL_BACK || std::ranges::count(advice.replaced(), gid) > 0) {
    return v1::OUTCOME_ABORTED;
  }
  const bool commit =
      advice.action() == v1::Advice::COMMIT && std::ranges::count(advice.withheld(), gid) == 0;
  return commit ? v1::OUTCOME_COMMITTED : v1::OUTCOME_UNKNOWN;
}

bool DecisionIsLost(const v1::Transaction& transaction) {
  return transaction.outcome() == v1::OUTCOME_EXPIRED ||
         (transaction.outcome() == v1::OUTCOME_UNKNOWN &&
          (transaction.state() == v1::STATE_HEURISTIC ||
           transaction.state() == v1::STATE_UNSPECIFIED));
}

std::string AdviceText(const v1::Advice& advice) {
  switch (advice.action()) {
    case v1::Advice::COMMIT:
      return "commit: " + Visible(advice.reason());
    case v1::Advice::ROLL_BACK:
      return "roll back: " + Visible(advice.reason());
    case v1::Advice::ACTION_UNSPECIFIED:
      return "unknown: the coordinator's version collects no evidence (upgrade it)";
    default:
      return "unknown: " + Visible(advice.reason());
  }
}

std::string NextStep(const v1::Advice& advice, const std::string& gtrid) {
  const std::string resolve = "assentctl resolve " + Visible(gtrid);
  switch (advice.action()) {
    case v1::Advice::COMMIT:
      return resolve + " --commit";
    case v1::Advice::ROLL_BACK:
      return resolve + " --rollback";
    case v1::Advice::UNPROVABLE:
      return "find the outcome in the data or the service's records, then use assentctl resolve "
             "with --known-outcome";
    default:
      return "leave it prepared until the evidence is complete";
  }
}

bool MayBePrepared(v1::BranchState state) {
  return state == v1::BRANCH_STATE_PREPARING || state == v1::BRANCH_STATE_PREPARED ||
         state == v1::BRANCH_STATE_COMMITTING || state == v1::BRANCH_STATE_HEURISTIC_ROLLBACK ||
         state == v1::BRANCH_STATE_HEURISTIC_COMMIT || state == v1::BRANCH_STATE_HAZARD;
}

}  // namespace assent::ctl
