// Builds the outbox parts of an agent's resources from its configuration.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "outbox/relay/metrics.h"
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
      const ResourceOptions& resource, std::unique_ptr<adapters::ResourceManager> manager) const;
  // `manager`, `driver` and this object must outlive the result.
  std::unique_ptr<Outbox> Start(const ResourceOptions& resource, adapters::ResourceManager& manager,
                                EventInbox& driver, std::function<void()> probe_soon);

  void Expose(metrics::Page& page) const { metrics_.Expose(page); }

 private:
  explicit Outboxes(Options options) : options_(std::move(options)) {}

  const Options options_;
  Receivers receivers_;
  outbox::Metrics metrics_;
};

}  // namespace assent::agent
