#include "base/access/connections.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <algorithm>

#include "base/log/log.h"
#include "base/mutant.h"
#include "base/socket/fd.h"

namespace assent::access {
namespace {

// 0 if it is not an open socket.
ino_t InodeOf(int socket) {
  struct stat info = {};
  return ::fstat(socket, &info) == 0 && S_ISSOCK(info.st_mode) ? info.st_ino : 0;
}

}  // namespace

void Connections::Add(int socket, std::string peer, IdentityPtr identity) {
  const ino_t inode = InodeOf(socket);
  const MutexLock lock(mutex_);
  Connection& connection = by_socket_[socket];
  const auto [first, last] = unidentified_.equal_range(connection.peer);
  const auto stale =
      std::find_if(first, last, [socket](const auto& one) { return one.second == socket; });
  if (stale != last) unidentified_.erase(stale);
  if (identity == nullptr) unidentified_.emplace(peer, socket);
  connection = {inode, std::move(peer), std::move(identity), std::time(nullptr)};
}

void Connections::Identify(const std::string& peer, const IdentityPtr& identity) {
  const MutexLock lock(mutex_);
  while (const auto found = unidentified_.extract(peer))
    by_socket_[found.mapped()].identity = identity;
}

std::vector<checkup::CallerCertificate> Connections::Certificates() const {
  std::vector<checkup::CallerCertificate> certificates;
  const time_t now = std::time(nullptr);
  const MutexLock lock(mutex_);
  for (const auto& [socket, connection] : by_socket_) {
    const IdentityPtr& identity = connection.identity;
    if (identity == nullptr || identity->valid_to == 0) continue;
    const bool ends_soon = identity->valid_to - now < checkup::kCertificateNoticeSeconds;
    if (ends_soon && InodeOf(socket) != connection.inode) continue;
    certificates.push_back(
        {identity->Label(), identity->valid_from, identity->valid_to, connection.opened});
  }
  return certificates;
}

void Connections::CloseRevoked(const Policy& policy) {
  if ((policy.revoked_names.empty() && policy.revoked_serials.empty()) ||
      MutantOn(Mutant::kRevokedStaysOpen))
    return;
  const MutexLock lock(mutex_);
  for (auto& [socket, connection] : by_socket_) {
    if (connection.identity == nullptr || !policy.Revokes(*connection.identity)) continue;
    if (InodeOf(socket) == connection.inode) {
      // The copy stays the same socket between the second check and the shutdown.
      const net::Fd copy(::fcntl(socket, F_DUPFD_CLOEXEC, 0));
      if (InodeOf(copy.get()) != connection.inode) continue;
      ::shutdown(copy.get(), SHUT_RDWR);
      LogInfo("connection_revoked", {{"caller", connection.identity->Label()}});
    }
    connection.identity = nullptr;
  }
}

}  // namespace assent::access
