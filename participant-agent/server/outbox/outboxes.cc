#include "participant-agent/server/outbox/outboxes.h"

#include <algorithm>
#include <utility>

#include "outbox/relay/sealing_manager.h"
#include "outbox/relay/service_manager.h"
#include "participant-agent/server/outbox/outbox_threads.h"

namespace assent::agent {

Result<std::unique_ptr<Outboxes>> Outboxes::Open(const Options& options) {
  std::unique_ptr<Outboxes> outboxes(new Outboxes(options));
  if (Status read = outboxes->Reload(options).error; !read.ok()) return read;
  return outboxes;
}

Receivers::Changes Outboxes::Reload(const Options& options) {
  Receivers::Changes changes =
      receivers_.Read(options, [&](const Receiver& service) { return IsNeeded(service, options); });
  std::set<outbox::Metrics::Names> shown;
  for (const auto& [one, service] : receivers_.All())
    shown.emplace(one.resource, one.settings.name);
  metrics_.Show(std::move(shown));
  return changes;
}

bool Outboxes::IsNeeded(const Receiver& service, const Options& options) {
  const std::string& resource = service.options.resource;
  const std::string& name = service.options.settings.name;
  MutexLock lock(mutex_);
  if (open_services_.contains(name) && open_services_.at(name) == resource) return true;
  if (std::ranges::count(options.resources, resource, &ResourceOptions::name) == 0) return false;
  return !metrics_.Of(resource, name).drained;
}

void Outboxes::Closed(const std::string& resource) {
  MutexLock lock(mutex_);
  // Only a later survey of the backlog includes the service's last try.
  if (const auto service = open_services_.extract(resource))
    metrics_.Of(service.mapped(), resource).drained = false;
}

std::unique_ptr<adapters::ResourceManager> Outboxes::Extend(
    const ResourceOptions& resource, std::unique_ptr<adapters::ResourceManager> manager) {
  if (!resource.service_of.empty()) {
    MutexLock lock(mutex_);
    open_services_[resource.name] = resource.service_of;
    return outbox::AsService(std::move(manager), {.name = resource.name,
                                                  .resource = resource.service_of,
                                                  .kind = resource.kind,
                                                  .body_bytes_max = resource.try_bytes_max,
                                                  .make_client =
                                                      [this, resource] {
                                                        return receivers_.MakeTryClient(
                                                            resource.service_of, resource.name);
                                                      },
                                                  .tries = tries_[resource.name]});
  }
  return outbox::WithSeals(std::move(manager), *adapters::FindKind(resource.kind),
                           resource.database);
}

std::unique_ptr<Outbox> Outboxes::Start(const ResourceOptions& resource,
                                        adapters::ResourceManager& manager, EventInbox& driver,
                                        std::function<void()> probe_soon) {
  std::vector<outbox::Delivery::Route> routes;
  const std::vector<Receiver> receivers = receivers_.All();
  MutexLock lock(mutex_);
  for (const auto& [one, service] : receivers) {
    if (one.resource != resource.name) continue;
    const outbox::DestinationSettings& settings = one.settings;
    routes.push_back({.registration = {settings.name, one.message_bytes_max, service, settings.kind,
                                       outbox::AllowedRoutes(settings)},
                      .destination = outbox::MakeDestination(settings),
                      .metrics = metrics_.Of(one.resource, settings.name),
                      .attempts_max = static_cast<int>(one.attempts_max),
                      .tries = service ? &tries_[settings.name] : nullptr});
  }
  return std::make_unique<OutboxThreads>(
      options_, outbox::Database{resource.name, resource.kind, manager}, std::move(routes),
      accepted_[resource.name], resource.service_of.empty() ? nullptr : &tries_[resource.name],
      driver, std::move(probe_soon));
}

}  // namespace assent::agent
