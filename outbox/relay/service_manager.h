// The adapter of an HTTP service. Its branches are those of a database with an outbox, and accept
// only TRY statements (docs/internals/outbox.md).
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "adapters/resource_manager.h"
#include "outbox/destinations/destination.h"
#include "outbox/relay/sent_tries.h"

namespace assent::outbox {

struct Service {
  std::string name;
  std::string resource;  // The database that keeps its tries.
  std::string kind;      // Of that database.
  uint32_t body_bytes_max = 0;
  std::function<std::unique_ptr<TryClient>()> make_client;
  SentTries& tries;
};

// `database` must use the service's name in its gids.
std::unique_ptr<adapters::ResourceManager> AsService(
    std::unique_ptr<adapters::ResourceManager> database, Service service);

}  // namespace assent::outbox
