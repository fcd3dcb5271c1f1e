// Builds the outbox parts of an agent's resources from its configuration.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "outbox/relay/accepted_server.h"
#include "outbox/relay/metrics.h"
#include "outbox/relay/sent_tries.h"
#include "participant-agent/server/config/options.h"
#include "participant-agent/server/outbox/receivers.h"
#include "participant-agent/server/state/outbox.h"

namespace assent::agent {

// Thread-safe, but call Reload from one thread.
class Outboxes {
 public:
  // Reads the secrets. Errors are those of ReadSettings.
  static Result<std::unique_ptr<Outboxes>> Open(const Options& options);
  // Takes the destinations and services of `options`, and reads their secrets again. Each resource
  // in the result needs a new outbox from Start.
  Receivers::Changes Reload(const Options& options);

  // Adds the seals of a database, or the tries of a service.
  std::unique_ptr<adapters::ResourceManager> Extend(
      const ResourceOptions& resource, std::unique_ptr<adapters::ResourceManager> manager);
  // `manager`, `driver` and this object must outlive the result.
  std::unique_ptr<Outbox> Start(const ResourceOptions& resource, adapters::ResourceManager& manager,
                                EventInbox& driver, std::function<void()> probe_soon);

  // The manager that Extend has returned for this resource is destroyed.
  void Closed(const std::string& resource) EXCLUDES(mutex_);

  void Expose(metrics::Page& page) const { metrics_.Expose(page); }

 private:
  explicit Outboxes(Options options) : options_(std::move(options)) {}

  // A removed service must still receive the confirms and cancels of its tries.
  bool IsNeeded(const Receiver& service, const Options& options) EXCLUDES(mutex_);

  const Options options_;
  Receivers receivers_;
  outbox::Metrics metrics_;
  Mutex mutex_;
  // By the name of a service, and of a resource. Both outlast a reload.
  std::map<std::string, outbox::SentTries> tries_ GUARDED_BY(mutex_);
  std::map<std::string, outbox::AcceptedServer> accepted_ GUARDED_BY(mutex_);
  // The resource of each service that may still send tries.
  std::map<std::string, std::string> open_services_ GUARDED_BY(mutex_);
};

}  // namespace assent::agent
