// Resolves transactions manually, within the rules of core/recovery/resolution.h, and prevents
// operators from forgetting a transaction whose branches still hold locks.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "coordinator/server/audit/audit_recorder.h"
#include "coordinator/server/recovery/inspections.h"
#include "coordinator/server/recovery/messages.h"
#include "coordinator/server/recovery/shared_look.h"
#include "coordinator/server/state/node.h"
#include "coordinator/server/transactions/commit_barrier.h"
#include "coordinator/server/transactions/finishing_transactions.h"
#include "coordinator/server/transactions/recorded_transactions.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class Resolutions {
 public:
  // How long to wait for agents. A late agent still executes the order.
  static constexpr std::chrono::milliseconds kPatience{2'500};
  // How long a second operator has to approve, if required.
  static constexpr std::chrono::minutes kApproval{15};

  struct Parts {
    FinishingTransactions& finishing;
    RecordedTransactions& recorded;
    Inspections& inspections;
    AuditRecorder& acts;
    CommitBarrier& barrier;  // Can delay commits.
  };
  Resolutions(Node& node, const Parts& parts)
      : node_(node),
        finishing_(parts.finishing),
        recorded_(parts.recorded),
        looks_(parts.inspections, /*all=*/true),
        looks_before_forget_(parts.inspections, /*all=*/false),
        audit_(parts.acts),
        barrier_(parts.barrier) {}

  void Resolve(ResolveCall& call);
  void Forget(ForgetCall& call);

  // Handles a report on a manually resolved branch. True if it needs no further handling.
  bool Heard(AgentRegistry::Link& link, const FinishReported& report);
  // Branches that agents may be committing for operators, even if no call still waits, with each
  // agent's incarnation.
  const std::map<Gid, uint64_t>& Committing();
  void GiveUpAll();

 private:
  // One call whose plan is being carried out.
  struct Work {
    ResolveAnswer answer;
    Reply<ResolveAnswer> reply;
    size_t open = 0;
    MonotonicTime until{};
    uint64_t act = 0;  // Audit entry number.
  };
  // A plan that waits for a second operator.
  struct Asked {
    std::string who;
    MonotonicTime until{};
    access::IdentityPtr identity{};
  };

  void Decide(ResolveCall& call, const Inspections::Findings& findings);
  // Whether operators ordered a commit (true) or a rollback (false) before that audit entry. If
  // both, the opposite of `commit`.
  std::optional<bool> OrderedBefore(const Gtrid& gtrid, uint64_t number, bool commit) const;
  // Runs the plan if another operator has requested it too; otherwise logs it for approval.
  void CarryOutIfApproved(ResolveCall& call, ResolveAnswer answer);
  // `first`: the first operator, if two are required.
  void CarryOut(ResolveCall& call, ResolveAnswer answer, const std::string& first);
  void TellAgents(uint64_t act, ResolveAnswer answer, Reply<ResolveAnswer> reply);
  void Tell(uint64_t id, Work* work, ResolvedBranch* branch);
  void Finish(Work over);
  void GiveUp(MonotonicTime now);

  Node& node_;
  FinishingTransactions& finishing_;
  RecordedTransactions& recorded_;
  SharedLook looks_;
  SharedLook looks_before_forget_;
  AuditRecorder& audit_;
  CommitBarrier& barrier_;
  uint64_t next_ = 1;
  std::map<std::string, Asked> asked_;  // By transaction or branch, and plan.
  std::map<uint64_t, Work> works_;
  std::map<Gid, uint64_t> told_;  // Which work waits for it.
  std::map<Gid, uint64_t> committing_;
};

}  // namespace assent::coordinator
