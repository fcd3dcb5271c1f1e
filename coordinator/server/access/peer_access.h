// Authorizes the connections between nodes, and remembers the identity of each member.
#pragma once

#include <map>
#include <optional>

#include "base/access/guard.h"
#include "base/socket/stream.h"
#include "coordinator/server/config/options.h"

namespace assent::coordinator {

// Thread-safe. The arguments must outlive it.
class PeerAccess {
 public:
  PeerAccess(access::Guard& guard, const Options& options) : guard_(guard), options_(options) {}

  // As TransportOptions::authorize. The role is checked only here: a new member replays old
  // policies that may not list its leader, and must stay connected meanwhile.
  Status Authorize(uint64_t member, const net::Stream& stream, bool incoming) EXCLUDES(mutex_);
  // As Limits::member_identity.
  std::optional<access::IdentityPtr> IdentityOf(uint64_t member) const EXCLUDES(mutex_);

 private:
  access::Guard& guard_;
  const Options& options_;
  mutable Mutex mutex_;
  std::map<uint64_t, access::IdentityPtr> members_ GUARDED_BY(mutex_);
};

}  // namespace assent::coordinator
