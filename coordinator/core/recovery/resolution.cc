#include "coordinator/core/recovery/resolution.h"

namespace assent::coordinator {
namespace {

using link::AgentAnswer;

std::optional<BranchEnd> EndOf(const KnownBranch& known) {
  if (known.Committed()) return BranchEnd::kCommitted;
  if (known.RolledBack()) return BranchEnd::kRolledBack;
  return known.found ? std::optional(BranchEnd::kHazard) : std::nullopt;
}

std::string WhyNothing(const KnownBranch& known) {
  if (known.Committed()) return "it is already committed";
  if (known.RolledBack()) return "it is already rolled back";
  if (!known.found) return "its database could not be queried: resolve it again later";
  return "its database does not list it, and its outcome is unknown: check the data";
}

constexpr char kDisagree[] = ": its databases would be permanently inconsistent";

// Plans a branch that its agent is finishing with the opposite outcome.
Result<BranchPlan> Overrule(const KnownBranch& known, const ResolutionRequest& request,
                            const std::string& decision) {
  if (!request.break_atomicity) return FailedPrecondition(decision + kDisagree);
  return BranchPlan{.gid = known.gid,
                    .act = request.commit ? ResolutionAction::kCommit : ResolutionAction::kRollBack,
                    .why = decision,
                    .overrules = true};
}

bool Follows(const ResolutionRequest& request, const Advice& advice) {
  return advice.kind == (request.commit ? Advice::Kind::kCommit : Advice::Kind::kRollBack);
}

// Plans a prepared branch whose decision is unknown.
BranchPlan PlanByAdvice(const KnownBranch& known, const ResolutionRequest& request,
                        const Advice& advice) {
  if (known.replaced) {
    return {.gid = known.gid,
            .act = ResolutionAction::kRollBack,
            .why = "a later attempt has replaced it"};
  }
  const bool unsure = request.commit && !known.attempts_gap.empty();
  if (unsure && Follows(request, advice) && !request.known_outcome && !request.break_atomicity) {
    return {.gid = known.gid,
            .why = "a later attempt may have replaced this branch: " + known.attempts_gap +
                   ". If that can't be fixed, check the data and add --known-outcome"};
  }
  return {.gid = known.gid,
          .act = request.commit ? ResolutionAction::kCommit : ResolutionAction::kRollBack,
          .why = Follows(request, advice) && !unsure
                     ? advice.reason
                     : "not proven: the operator states the outcome"};
}

// The error for a request that the evidence neither supports nor disproves.
Status NotProven(const Advice& advice) {
  const std::string remedy = "add --known-outcome --reason TEXT";
  if (advice.kind == Advice::Kind::kRollBack) {
    return FailedPrecondition(
        "the advice is to roll back: " + advice.reason +
        ". Another branch may never have been prepared. Only if the service was told COMMITTED, " +
        remedy);
  }
  if (advice.kind == Advice::Kind::kIncomplete) {
    return FailedPrecondition(advice.reason +
                              ". Try again when that is fixed. If it can't be, and the data or the "
                              "service shows the outcome, " +
                              remedy);
  }
  return FailedPrecondition("nothing proves its outcome: " + advice.reason +
                            ". Find the outcome in the data or the service's records, then " +
                            remedy);
}

// Plans a prepared branch.
Result<BranchPlan> PlanBranch(const KnownBranch& known, const ResolutionRequest& request,
                              const Advice& advice) {
  const std::string decided = "this matches the decision, which its agent applies automatically";
  switch (known.answer) {
    case AgentAnswer::kLeftToApp:
      return FailedPrecondition(
          "it is committed, and its application is finishing it: wait a few seconds");
    case AgentAnswer::kPending:
    case AgentAnswer::kRetry:
      return FailedPrecondition(
          "it is not decided yet: `assentctl rollback` ends a live transaction");
    case AgentAnswer::kCommit:
      if (request.commit) return BranchPlan{.gid = known.gid, .why = decided};
      return Overrule(known, request, "the transaction is committed");
    case AgentAnswer::kAbort:
      if (!request.commit) return BranchPlan{.gid = known.gid, .why = decided};
      return Overrule(known, request, "the transaction is aborted");
    case AgentAnswer::kForeign:
    case AgentAnswer::kHazard:
      break;
  }
  if (advice.kind != Advice::Kind::kNone) return PlanByAdvice(known, request, advice);
  if (!known.replaced) {
    return BranchPlan{
        .gid = known.gid,
        .act = request.commit ? ResolutionAction::kCommit : ResolutionAction::kRollBack,
        .why = "decision unknown; using the operator's choice"};
  }
  if (request.commit) {
    return FailedPrecondition("the transaction was committed without branch " +
                              ToString(known.gid.bqual) +
                              ": another attempt did its work, which would be done twice");
  }
  return BranchPlan{
      .gid = known.gid,
      .act = ResolutionAction::kRollBack,
      .why = "the transaction was committed without it: another attempt did its work"};
}

}  // namespace

Result<ResolutionPlan> PlanResolution(const std::vector<KnownBranch>& branches,
                                      const ResolutionRequest& request, const Advice& advice) {
  const bool contrary = request.committed_before.value_or(request.commit) != request.commit;
  const std::string ordered =
      std::string("an operator has ordered it ") + (request.commit ? "rolled back" : "committed");
  if (branches.empty()) {
    if (contrary && !request.break_atomicity) {
      return FailedPrecondition(ordered + ", and no database lists a prepared branch of it");
    }
    return NotFound("it is not in the log, and no database lists a prepared branch of it");
  }
  ResolutionPlan plan;
  std::string other_way;
  bool acts = false;
  for (const KnownBranch& known : branches) {
    if (known.Prepared()) {
      Result<BranchPlan> branch = PlanBranch(known, request, advice);
      if (!branch.ok()) return branch.status();
      // Rolling back an attempt that the logged decision excludes contradicts nothing.
      const bool excluded = known.replaced && advice.kind == Advice::Kind::kNone &&
                            branch->act == ResolutionAction::kRollBack;
      acts = acts || (branch->act != ResolutionAction::kNothing && !excluded);
      if (branch->overrules) other_way = branch->why;
      plan.branches.push_back(*std::move(branch));
      continue;
    }
    plan.branches.push_back({.gid = known.gid, .why = WhyNothing(known), .ended = EndOf(known)});
    if (request.commit ? known.RolledBack() && !known.replaced : known.Committed()) {
      other_way = "branch " + ToString(known.gid.bqual) + " is already " +
                  (request.commit ? "rolled back" : "committed");
    }
  }
  if (contrary) other_way = ordered + " before, which may still be under way";
  if (!acts) return plan;
  const bool against_commit = advice.kind == Advice::Kind::kCommit && !request.commit;
  if (against_commit && other_way.empty()) other_way = advice.reason;
  if (!other_way.empty()) {
    plan.breaks = other_way + kDisagree;
    if (request.break_atomicity) return plan;
    return FailedPrecondition(plan.breaks +
                              (against_commit ? ". Use assentctl resolve --commit" : ""));
  }
  const bool allowed = advice.kind == Advice::Kind::kNone || Follows(request, advice) ||
                       request.known_outcome || request.break_atomicity;
  if (!allowed) return NotProven(advice);
  return plan;
}

}  // namespace assent::coordinator
