#include "client/internal/transaction/verdict.h"

#include <algorithm>

#include "base/concat.h"
#include "client/internal/values/convert.h"

namespace assent::client::internal {
namespace {

v1::BranchState StateIn(const v1::Transaction& transaction, const std::string& gid) {
  for (const v1::Branch& branch : transaction.branches()) {
    if (branch.gid() == gid) return branch.state();
  }
  return v1::BRANCH_STATE_UNSPECIFIED;
}

}  // namespace

CommitResult AwaitVerdict(Coordinators& coordinators, const std::string& gtrid,
                          const AppBranches& branches, CommitResult decided,
                          const Coordinators::Patience& patience) {
  const auto missing = std::ranges::find_if(branches, &AppBranchImpl::missing);
  if (missing == branches.end() || !decided.committed() || decided.applied) return decided;
  const std::string subject = "prepared branch " + (*missing)->gid() + " was missing at its commit";
  const std::string remedy = ": run `assentctl show " + gtrid + "`";
  v1::GetRequest request;
  request.set_gtrid(gtrid);
  for (const auto& branch : branches) {
    if (branch->missing()) request.add_missing(branch->gid());
  }
  for (Backoff backoff;; coordinators.clock().Sleep(backoff.Next({}))) {
    v1::GetReply reply;
    const Failure failure = coordinators.Call<v1::GetRequest, v1::GetReply>(
        "Get", &Coordinators::Stub::Get, request, &reply, patience,
        [](const v1::GetReply&) { return true; });
    if (failure.status.ok()) decided = FromProto(reply.transaction());
    const auto all_are = [&](auto accepts) {
      return std::ranges::all_of(branches, [&](const auto& branch) {
        return !branch->missing() || accepts(StateIn(reply.transaction(), branch->gid()));
      });
    };
    if (decided.applied || all_are([](auto state) { return state == v1::BRANCH_STATE_COMMITTED; }))
      return decided;
    if (decided.heuristic &&
        all_are([](auto state) { return state != v1::BRANCH_STATE_COMMITTING; }))
      break;
    if (!failure.status.ok() || decided.outcome == Outcome::kExpired ||
        coordinators.clock().Now() >= patience.give_up_at) {
      return {.why_unknown = Unavailable(
                  Concat({subject, ", and its agent has not confirmed the commit", remedy}))};
    }
  }
  return {
      .outcome = Outcome::kExpired,
      .abort = {.cause = AbortCause::kBranchLost,
                .resource = (*missing)->resource(),
                .message = subject + ", so the transaction may be only partly committed" + remedy},
      .heuristic = true,
      .atomicity_violated = true};
}

}  // namespace assent::client::internal
