#include "participant-agent/server/driver/resource_changes.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace assent::agent {
namespace {

constexpr auto kRemovalInterval = std::chrono::milliseconds(450);
// Recovery has taken up an abandoned branch by then. The others belong to another agent.
constexpr auto kOrphanWait = std::chrono::seconds(10);

}  // namespace

void ResourceChanges::Start() {
  if (!resources_.Start()) return;
  for (const auto& [name, resource] : resources_.all()) locks_.Add(name);
  coordinators_.DeferHello(clock_.Now() + kProbeTimeout);
}

void ResourceChanges::On(ResourcesConfigured& event) {
  const std::vector<std::string> names = resources_.Names();
  const std::vector<std::string> leaving = resources_.Leaving();
  resources_.Configure(std::move(event.resources));
  std::erase_if(removals_, [&](const auto& one) { return !resources_.At(one.first).leaving(); });
  if (resources_.started()) Start();
  if (resources_.started() ? resources_.Leaving() != leaving : resources_.Names() != names)
    coordinators_.DeferHello(clock_.Now());
}

void ResourceChanges::On(const ResourceClosed& event) {
  resources_.Closed(event.resource);
  LogInfo("resource_removed", {{"resource", event.resource}});
  Start();
}

void ResourceChanges::OnNewLeader(const Peer& peer) {
  if (peer.group != 0) return;
  for (auto& [name, resource] : resources_.all())
    resource.SetWithheld(std::ranges::count(peer.withheld, name) > 0);
}

void ResourceChanges::Released(const Peer& leader, const std::string& name) {
  const auto removal = removals_.find(name);
  if (removal == removals_.end() || !coordinators_.IsLatestLeader(leader)) return;
  if (removal->second.released.insert(leader.group).second)
    removal->second.released_at = clock_.Now();
}

void ResourceChanges::Tick(MonotonicTime now) {
  if (now < due_) return;
  due_ = now + kRemovalInterval;
  for (const std::string& name : resources_.Leaving()) {
    Resource& resource = resources_.At(name);
    for (uint32_t group = 0; group < coordinators_.groups(); ++group) {
      const Peer* leader = coordinators_.Leader(group);
      if (leader != nullptr && !removals_[name].released.contains(group))
        coordinators_.To(*leader).removals.push_back(name);
    }
    const std::string reason = WhyNeeded(resource, now);
    if (reason.empty()) {
      Remove(resource);
      continue;
    }
    log_.Write(LogLevel::kInfo, "resource_removal_waits", name + "/removal/" + reason,
               {{"resource", name}, {"reason", reason}});
  }
}

// A commit or a three-phase vote counts until its transaction has ended, because a new leader asks
// for it again.
std::string ResourceChanges::WhyNeeded(Resource& resource, MonotonicTime now) {
  const auto is_own = [&](const auto& one) { return one.first.bqual.resource == resource.name(); };
  if (resource.unfinished() > 0 || std::ranges::any_of(journal_.words(), is_own) ||
      std::ranges::any_of(journal_.seats(), is_own)) {
    return resource.withheld() ? "its branches can't end, because the policy does not grant it"
                               : "its transactions have not ended";
  }
  const Removal& removal = removals_[resource.name()];
  if (removal.released.size() < coordinators_.groups()) return "a leader has not released it";
  const bool lists = !resource.withheld() && resource.Outage().empty();
  if (lists && resource.scan().left_count() > 0 && now < removal.released_at + kOrphanWait)
    return "its database lists prepared branches";
  const Outbox* outbox = resource.database().outbox();
  if (resources_.HasServices(resource.name()) ||
      (lists && outbox != nullptr && outbox->OwesServices())) {
    return "its services have not received their last confirms and cancels";
  }
  return "";
}

void ResourceChanges::Remove(Resource& resource) {
  std::vector<Gid> ended;
  for (const auto& [gid, live] : branches_.all()) {
    if (live.resource == &resource) ended.push_back(gid);
  }
  for (const Gid& gid : ended) branches_.Erase(gid);
  const std::string name = resource.name();
  removals_.erase(name);
  locks_.Remove(resource);
  health_.Remove(name);
  sessions_.Remove(name);
  resource.database().Stop();
  close_(name, resources_.Remove(name));
  coordinators_.DeferHello(clock_.Now());
}

}  // namespace assent::agent
