// Ends what a person wants ended (core/resolution.h says what he may), and keeps him from
// forgetting a transaction whose branches still hold locks.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "coordinator/server/audit/audit_recorder.h"
#include "coordinator/server/recovery/inspections.h"
#include "coordinator/server/recovery/shared_look.h"
#include "coordinator/server/state/node.h"
#include "coordinator/server/transactions/finishing_transactions.h"
#include "coordinator/server/transactions/recorded_transactions.h"

#include "coordinator/server/recovery/messages.h"

#include "coordinator/server/transactions/commit_barrier.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class Resolutions {
 public:
  // For agents to carry it out. Whoever is later does it all the same.
  static constexpr std::chrono::milliseconds kPatience{2'500};
  // For the second operator, where there has to be one.
  static constexpr std::chrono::minutes kApproval{15};

  struct Parts {
    FinishingTransactions& finishing;
    RecordedTransactions& recorded;
    Inspections& inspections;
    AuditRecorder& acts;
    CommitBarrier& barrier;  // Hold commits back.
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

  // What an agent says of a branch that it was told to end here. True: nobody else need hear it.
  bool Heard(AgentRegistry::Link& link, const FinishReported& report);
  // Branches that agents may be committing for operators, also when nobody waits for it any more;
  // and the incarnation of each agent.
  const std::map<Gid, uint64_t>& Committing();
  void GiveUpAll();

 private:
  // One call whose plan is being carried out.
  struct Work {
    ResolveAnswer answer;
    Reply<ResolveAnswer> reply;
    size_t open = 0;
    MonotonicTime until{};
    uint64_t act = 0;  // On record.
  };
  // A plan that waits for a second operator.
  struct Asked {
    std::string who;
    MonotonicTime until{};
  };

  void Decide(ResolveCall& call, const Inspections::Findings& findings);
  // Whether operators have had it committed (true) or rolled back (false) before that act; if both,
  // the opposite of `wish`.
  std::optional<bool> OrderedBefore(const Gtrid& gtrid, uint64_t number, bool wish) const;
  // If another operator has asked for the same; otherwise the request is recorded, and waits.
  void CarryOutIfApproved(ResolveCall& call, ResolveAnswer answer);
  // `first`: who asked before, if anybody had to.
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
