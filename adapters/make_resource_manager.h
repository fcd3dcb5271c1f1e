// Creates the adapter for a kind of database. It depends on every client library, so only
// assent-agent links it; code that needs no connection uses adapters/common/kinds.h.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "adapters/common/replica.h"
#include "adapters/resource_manager.h"
#include "base/status.h"

namespace assent::adapters {

// `kind` is a Kind::name; otherwise INVALID_ARGUMENT lists the known kinds. Does not connect: the
// first session or Probe does.
Result<std::unique_ptr<ResourceManager>> MakeResourceManager(std::string_view kind,
                                                             ConnectOptions options);

// A read replica of `primary` at `host` and `port`. All other options are the primary's, and a
// renewed password applies to both. Errors as above. Does not connect.
Result<std::unique_ptr<Replica>> MakeReplica(std::string_view kind, const ConnectOptions& primary,
                                             std::string host, uint16_t port);

}  // namespace assent::adapters
