// The origin of a request, as its transport knows it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/rpc/caller.h"
#include "coordinator/server/state/replies.h"

namespace assent::coordinator {

// Each value is computed only for the calls that need it.
class Caller {
 public:
  virtual ~Caller() = default;
  // The name under which calls share a limit, as rpc::ClientOf.
  virtual std::string Client() const = 0;
  // For access control; never null.
  virtual access::IdentityPtr Authenticated() const = 0;
  // For the audit log.
  virtual rpc::Caller Identity() const { return {.name = Client()}; }
  // Calls multiplexed on a connection have no metadata.
  virtual std::optional<std::string> Group() const { return std::nullopt; }
  virtual std::string Traceparent() const { return ""; }
  // The transport posts LockCallerGone with this number when the caller cancels or disconnects.
  virtual uint64_t WatchCancellation() = 0;
};

}  // namespace assent::coordinator
