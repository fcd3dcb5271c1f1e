#include "client/internal/transaction/verdict.h"

#include <algorithm>

#include "client/internal/values/convert.h"

namespace assent::client::internal {

CommitResult AwaitVerdict(Coordinators& coordinators, const std::string& gtrid,
                          const AppBranches& branches, CommitResult decided,
                          const Coordinators::Patience& patience) {
  const auto missing = std::ranges::find_if(branches, &AppBranchImpl::missing);
  if (missing == branches.end() || !decided.committed() || decided.applied) return decided;
  const std::string subject = "prepared branch " + (*missing)->gid() + " was missing at its commit";
  const auto is_judged = [&](const CommitResult& status) {
    const auto is_awaited = [&](const auto& branch) {
      return branch->missing() &&
             std::ranges::count(status.pending, branch->gid(), &PendingBranch::gid) > 0;
    };
    return status.committed() && (status.heuristic || std::ranges::none_of(branches, is_awaited));
  };
  v1::GetRequest request;
  request.set_gtrid(gtrid);
  for (Backoff backoff; !decided.heuristic; coordinators.clock().Sleep(backoff.Next({}))) {
    v1::GetReply reply;
    const Failure failure = coordinators.Call<v1::GetRequest, v1::GetReply>(
        "Get", &Coordinators::Stub::Get, request, &reply, patience,
        [](const v1::GetReply&) { return true; });
    if (failure.status.ok()) {
      decided = FromProto(reply.transaction());
      if (is_judged(decided)) break;
    }
    if (!failure.status.ok() || coordinators.clock().Now() >= patience.give_up_at) {
      return {.why_unknown = Unavailable(
                  subject + ", and its agent has not confirmed the commit: call Commit again")};
    }
  }
  if (!decided.heuristic) return decided;
  return {.outcome = Outcome::kExpired,
          .abort = {.cause = AbortCause::kBranchLost,
                    .resource = (*missing)->resource(),
                    .message =
                        subject +
                        ", so the transaction may be only partly committed: run `assentctl show " +
                        gtrid + "`"},
          .heuristic = true,
          .atomicity_violated = true};
}

}  // namespace assent::client::internal
