#include "participant-agent/server/outbox/outboxes.h"

#include <utility>

#include "outbox/relay/sealing_manager.h"
#include "outbox/relay/service_manager.h"
#include "participant-agent/server/outbox/outbox_threads.h"

namespace assent::agent {

Result<std::unique_ptr<Outboxes>> Outboxes::Open(const Options& options) {
  std::unique_ptr<Outboxes> outboxes(new Outboxes(options));
  for (const bool service : {false, true}) {
    for (DestinationOptions one : service ? options.services : options.destinations) {
      Result<outbox::DestinationSettings> settings = ReadSettings(one);
      if (!settings.ok()) return settings.status();
      one.settings = *std::move(settings);
      outboxes->metrics_.Of(one.resource, one.settings.name);
      outboxes->entries_.push_back({std::move(one), service});
    }
  }
  return outboxes;
}

std::unique_ptr<adapters::ResourceManager> Outboxes::Extend(
    const ResourceOptions& resource, std::unique_ptr<adapters::ResourceManager> manager) const {
  for (const auto& [one, service] : entries_) {
    if (!service || one.settings.name != resource.name) continue;
    return outbox::AsService(std::move(manager), {.name = resource.name,
                                                  .resource = one.resource,
                                                  .kind = resource.kind,
                                                  .body_bytes_max = one.message_bytes_max,
                                                  .make_client = [settings = one.settings] {
                                                    return outbox::MakeTryClient(settings);
                                                  }});
  }
  return outbox::WithSeals(std::move(manager), *adapters::FindKind(resource.kind),
                           resource.database);
}

std::unique_ptr<Outbox> Outboxes::Start(const ResourceOptions& resource,
                                        adapters::ResourceManager& manager, EventInbox& driver,
                                        std::function<void()> probe_soon) {
  std::vector<outbox::Delivery::Route> routes;
  for (const auto& [one, service] : entries_) {
    if (one.resource != resource.name) continue;
    routes.push_back({.registration = {one.settings.name, one.message_bytes_max, service},
                      .destination = outbox::MakeDestination(one.settings),
                      .metrics = metrics_.Of(one.resource, one.settings.name)});
  }
  return std::make_unique<OutboxThreads>(options_,
                                         outbox::Database{resource.name, resource.kind, manager},
                                         std::move(routes), driver, std::move(probe_soon));
}

}  // namespace assent::agent
