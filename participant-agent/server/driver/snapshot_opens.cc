#include "participant-agent/server/driver/snapshot_opens.h"

#include <algorithm>
#include <utility>

namespace assent::agent {

void SnapshotOpens::On(OpenAsked& event) {
  const auto claimed = openings_.ClaimSnapshot(event);
  if (!claimed) return openings_.On(event);
  if (const auto* error = std::get_if<CallError>(&*claimed)) return event.reply(*error);
  const Gid& gid = std::get<Gid>(*claimed);
  const Duration remaining =
      std::max(Duration::zero(), branches_.Find(gid)->deadline - clock_.Now());
  if (event.work.statements.empty()) return event.reply(OpenAnswer{gid, remaining, {}});
  ExecuteAsked first{
      .gid = gid, .seq = 1, .work = std::move(event.work), .permit = event.by.permit};
  first.reply = [gid, remaining, reply = std::move(event.reply)](Answer<ExecuteAnswer> answer) {
    auto* done = std::get_if<ExecuteAnswer>(&answer);
    if (done == nullptr) return reply(std::get<CallError>(answer));
    reply(OpenAnswer{gid, remaining, std::move(done->worked), std::move(done->held)});
  };
  statements_.On(first);
}

}  // namespace assent::agent
