#include "participant-agent/server/driver/vote_calls.h"

#include <utility>

#include "participant-agent/server/state/convert.h"
#include "participant-agent/server/state/refusals.h"

namespace assent::agent {

void VoteCalls::On(VoteCalled& event) {
  const Gid& gid = event.gid;
  const LiveBranch* live = branches_.Find(gid);
  if (live != nullptr && !live->core.app_held()) {
    return event.reply(
        InvalidCall("the branch is not app-held: it is prepared by Commit, or by `prepare` of Open "
                    "and Execute"));
  }
  if (live == nullptr) {
    const std::string& name = gid.bqual.resource;
    if (auto error = resources_.WhyNotServed(name)) return event.reply(*error);
    Resource& resource = resources_.At(name);
    if (auto error = resources_.WhyForeign(gid)) return event.reply(*error);
    if (!event.app_held.has_value() &&
        (resource.TiesPrepared() || !resource.kind().remembers_ended)) {
      return event.reply(
          Verdict(Refusal{.cause = Cause::kUnknownBranch,
                          .code = "",
                          .message = "agent " + options_.agent_id +
                                     " does not know which session holds the branch: set app_held "
                                     "in Vote, as it was registered, or Enlist again"}));
    }
    if (auto error = resource.WhyTooBusy()) return event.reply(*error);
    branches_.AdoptAppHeld(gid, resource, event.app_held.value_or(AppHeldNews{}));
  } else if (event.app_held.has_value()) {
    branches_.NoteAppHeld(gid, *event.app_held);
  }
  waiting_[gid].push_back(std::move(event.reply));
  branches_.Deliver(gid, VoteAsked{});
}

void VoteCalls::On(LooksDone& event) {
  if (!event.answers.ok()) {
    const Status& status = event.answers.status();
    const bool away = status.code() == Code::kUnavailable;
    log_.Write(away ? LogLevel::kDebug : LogLevel::kError, "look_failed", event.resource + "/look",
               {{"resource", event.resource}, {"error", status.message()}});
    LookupFailed failed;
    if (!away) {
      failed.refusal = {.cause = status.code() == Code::kPermissionDenied ? Cause::kPermission
                                                                          : Cause::kConfiguration,
                        .code = "",
                        .message = status.message()};
    }
    for (const Look& look : event.looks) {
      const Gid& gid = look.branch.gid;
      if (away) {
        Complete(gid, CallError{.code = Code::kUnavailable,
                                .reason = Reason::kDatabase,
                                .message = "the database of resource " + event.resource +
                                           " can't be queried: " + status.message(),
                                .retry_delay_ms = kRetryLaterMs});
      }
      branches_.Deliver(gid, failed);
    }
    return;
  }
  for (size_t i = 0; i < event.looks.size(); ++i) {
    const Gid& gid = event.looks[i].branch.gid;
    const LiveBranch* live = branches_.Find(gid);
    if (live == nullptr) continue;
    adapters::PrepareAnswer& answer = (*event.answers)[i];
    if (answer.error.cause == Cause::kPermission) live->resource->ClearRoles();  // After a REVOKE.
    branches_.Deliver(gid, LookedUp{.prepared = answer.vote == adapters::Vote::kYes,
                                    .evidence = std::move(answer.evidence),
                                    .refusal = FromAdapter(answer.error),
                                    .stamp = std::move(answer.stamp)});
  }
}

void VoteCalls::Complete(const Gid& gid, const Answer<Verdict>& answer) {
  const auto calls = waiting_.extract(gid);
  if (calls.empty()) return;
  for (const auto& reply : calls.mapped()) reply(answer);
}

void VoteCalls::FailAll(const CallError& error) {
  while (!waiting_.empty()) Complete(Gid(waiting_.begin()->first), error);
}

}  // namespace assent::agent
