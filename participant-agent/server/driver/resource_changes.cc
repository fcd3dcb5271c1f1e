#include "participant-agent/server/driver/resource_changes.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace assent::agent {
namespace {

constexpr auto kRemovalInterval = std::chrono::milliseconds(450);

}  // namespace

void ResourceChanges::Start() {
  if (!resources_.Start()) return;
  for (const auto& [name, resource] : resources_.all()) locks_.Add(name);
  coordinators_.DeferHello(clock_.Now() + kProbeTimeout);
}

void ResourceChanges::On(ResourcesConfigured& event) {
  resources_.Configure(std::move(event.resources));
  if (resources_.started()) return Start();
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

void ResourceChanges::Tick(MonotonicTime now) {
  if (now < due_) return;
  due_ = now + kRemovalInterval;
  std::vector<Resource*> idle;
  for (auto& [name, resource] : resources_.all()) {
    if (!resource.leaving()) continue;
    const size_t left = BranchesLeft(resource);
    if (left == 0) {
      idle.push_back(&resource);
      continue;
    }
    log_.Write(LogLevel::kWarning, "resource_removal_waits", name + "/removal",
               {{"resource", name}, {"branches", left}});
  }
  for (Resource* resource : idle) Remove(*resource);
}

// A committed branch counts until its transaction has ended, because a new leader asks again.
size_t ResourceChanges::BranchesLeft(Resource& resource) const {
  const auto remembered = std::ranges::count_if(journal_.words(), [&](const auto& word) {
    return word.first.bqual.resource == resource.name();
  });
  const size_t listed =
      resource.withheld() || !resource.Outage().empty() ? 0 : resource.scan().left_count();
  return std::max({resource.unfinished(), listed, static_cast<size_t>(remembered)});
}

void ResourceChanges::Remove(Resource& resource) {
  std::vector<Gid> ended;
  for (const auto& [gid, live] : branches_.all()) {
    if (live.resource == &resource) ended.push_back(gid);
  }
  for (const Gid& gid : ended) branches_.Erase(gid);
  const std::string name = resource.name();
  locks_.Remove(resource);
  health_.Remove(name);
  sessions_.Remove(name);
  resource.database().Stop();
  close_(name, resources_.Remove(name));
  coordinators_.DeferHello(clock_.Now());
}

}  // namespace assent::agent
