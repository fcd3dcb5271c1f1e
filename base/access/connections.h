// The open connections of a server and their identities, so that revocation can end them. Their
// owners, including gRPC, close them without notice; a socket's inode shows whether its descriptor
// has been reused.
#pragma once

#include <sys/types.h>

#include <ctime>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/access/policy.h"
#include "base/mutex.h"
#include "base/types/self_check.h"

namespace assent::access {

// Thread-safe.
class Connections {
 public:
  // `socket` must be open during the call.
  void Add(int socket, IdentityPtr identity) EXCLUDES(mutex_) {
    Add(socket, "", std::move(identity));
  }
  // For a connection whose identity is known only from its calls. `peer` is its remote address.
  void AddUnidentified(int socket, std::string peer) EXCLUDES(mutex_) {
    Add(socket, std::move(peer), nullptr);
  }
  void Identify(const std::string& peer, const IdentityPtr& identity) EXCLUDES(mutex_);

  // Shuts the sockets down, which their owners see as a disconnect.
  void CloseRevoked(const Policy& policy) EXCLUDES(mutex_);

  // The certificates that name no host. One that expires soon counts only while it is connected.
  std::vector<checkup::CallerCertificate> Certificates() const EXCLUDES(mutex_);

 private:
  struct Connection {
    ino_t inode = 0;
    std::string peer;
    IdentityPtr identity;
    time_t opened = 0;
  };
  void Add(int socket, std::string peer, IdentityPtr identity) EXCLUDES(mutex_);

  mutable Mutex mutex_;
  // An entry stays until its descriptor is reused, so the limit on open files bounds both maps.
  std::unordered_map<int, Connection> by_socket_ GUARDED_BY(mutex_);
  std::unordered_multimap<std::string, int> unidentified_ GUARDED_BY(mutex_);
};

}  // namespace assent::access
