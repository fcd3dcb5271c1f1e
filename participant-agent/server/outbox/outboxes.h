// Builds the outbox parts of an agent's resources from its configuration.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "outbox/relay/metrics.h"
#include "participant-agent/server/config/options.h"
#include "participant-agent/server/state/outbox.h"

namespace assent::agent {

// Thread-safe.
class Outboxes {
 public:
  // Reads the secrets. Errors are those of ReadSettings.
  static Result<std::unique_ptr<Outboxes>> Open(const Options& options);

  // Adds the seals of a database, or the tries of a service.
  std::unique_ptr<adapters::ResourceManager> Extend(
      const ResourceOptions& resource, std::unique_ptr<adapters::ResourceManager> manager) const;
  // `manager`, `driver` and this object must outlive the result.
  std::unique_ptr<Outbox> Start(const ResourceOptions& resource, adapters::ResourceManager& manager,
                                EventInbox& driver, std::function<void()> probe_soon);

  void Expose(metrics::Page& page) const { metrics_.Expose(page); }

 private:
  struct Entry {
    DestinationOptions options;  // With the secret.
    bool service = false;
  };

  explicit Outboxes(Options options) : options_(std::move(options)) {}

  const Options options_;
  std::vector<Entry> entries_;
  outbox::Metrics metrics_;
};

}  // namespace assent::agent
