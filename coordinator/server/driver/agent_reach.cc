#include "coordinator/server/driver/agent_reach.h"

#include <algorithm>

#include "base/log/log.h"

namespace assent::coordinator {
namespace {

// An agent that is starting, or has lost a link, connects to every node within this time.
constexpr uint64_t kReachSeconds = 5;

}  // namespace

void AgentReach::Look() {
  for (Driver* driver : drivers_.all()) {
    const auto alone = [&metrics = driver->metrics()] {
      return metrics.leading.value() == 1 && metrics.agents.value() == 0;
    };
    uint64_t& looks = looks_alone_[driver];
    looks = alone() ? looks + 1 : 0;
    if (looks == 0 || looks % kReachSeconds != 0) continue;
    const uint64_t to = BestReached(*driver);
    if (to == 0 || !alone()) continue;
    LogWarning("lead_given_up", {{"to", to}, {"reason", "no agent reaches this node"}});
    driver->TryPost(TransferCall{.to = settings_.names_successor ? to : 0,
                                 .drain = std::chrono::seconds(1),
                                 .reply = [](const Answer<MembershipAnswer>&) {}});
  }
}

uint64_t AgentReach::BestReached(Driver& driver) const {
  const auto progress = MembersOfGroup(driver);
  if (!progress) return 0;
  uint64_t best = 0;
  ptrdiff_t most = 0;
  for (const txlog::Member& member : progress->group.members) {
    if (!member.voter || member.id == settings_.node_id) continue;
    const auto status = StatusOfMember(settings_.dialer, member);
    if (!status.ok()) continue;
    const ptrdiff_t agents = std::ranges::count_if(status->agents(), [](const auto& agent) {
      return agent.connected_ms() >= kReachSeconds * 1'000;
    });
    if (agents > most) best = member.id;
    most = std::max(most, agents);
  }
  return best;
}

}  // namespace assent::coordinator
