#include "participant-agent/server/config/reload.h"

#include <algorithm>
#include <utility>

#include "base/log/log.h"

namespace assent::agent {
namespace {

void LogNeedsRestart(const char* table, const std::string& name, const char* why) {
  LogWarning("option_needs_restart", {{"name", table}, {table, name}, {"reason", why}});
}

std::vector<ResourceOptions> ReloadedResources(const Options& running, const Options& fresh) {
  std::vector<ResourceOptions> resources;
  for (const ResourceOptions& now : fresh.resources) {
    const auto before = std::ranges::find(running.resources, now.name, &ResourceOptions::name);
    if (before != running.resources.end() && !AreEqualButForPassword(*before, now)) {
      LogNeedsRestart("resource", now.name, "a key other than its password has changed");
      resources.push_back(*before);
    } else if (!now.queries && running.batches == "auto" && RunsBatches(running)) {
      LogNeedsRestart("resource", now.name, "with queries = false, the agent must stop batches");
    } else {
      resources.push_back(now);
    }
  }
  return resources;
}

std::vector<DestinationOptions> ReloadedServices(const Options& running, const Options& fresh) {
  std::vector<DestinationOptions> services = fresh.services;
  for (DestinationOptions& now : services) {
    for (const DestinationOptions& before : running.services) {
      if (before.settings.name != now.settings.name) continue;
      if (before.resource == now.resource && before.message_bytes_max == now.message_bytes_max)
        continue;
      LogNeedsRestart("service", now.settings.name, "its resource or size limit has changed");
      now = before;
    }
  }
  return services;
}

}  // namespace

Options Reloaded(Options running, const Options& fresh) {
  std::vector<ResourceOptions> resources = ReloadedResources(running, fresh);
  running.services = ReloadedServices(running, fresh);
  running.destinations = fresh.destinations;
  // Batches stay off after the removal of the resource that has turned them off.
  if (!RunsBatches(running)) running.batches = "off";
  running.resources = std::move(resources);
  const auto lacks_resource = [&](const DestinationOptions& one) {
    return std::ranges::count(running.resources, one.resource, &ResourceOptions::name) == 0;
  };
  std::erase_if(running.services, lacks_resource);
  std::erase_if(running.destinations, lacks_resource);
  return running;
}

}  // namespace assent::agent
