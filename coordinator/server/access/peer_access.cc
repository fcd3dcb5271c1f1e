#include "coordinator/server/access/peer_access.h"

#include <algorithm>

#include "base/read_file.h"

namespace assent::coordinator {

Status PeerAccess::Authorize(uint64_t member, const net::Stream& stream, bool incoming) {
  constexpr size_t kMembersRemembered = 1'000;
  access::IdentityPtr identity = access::OfCertificate(stream.PeerCertificate());
  const bool extra =
      std::ranges::find_first_of(identity->names, options_.extra_peers) != identity->names.end();
  if (!extra || guard_.Revokes(*identity)) {
    Status allowed = guard_.For(identity, access::RuleOf("Replicate")).CheckRole();
    if (!allowed.ok()) return allowed;
  }
  guard_.connections().Add(stream.fd(), identity);
  if (!incoming)
    return Ok();  // With tls_mode = "allow", a member that accepts TLS connects without.
  const MutexLock lock(mutex_);
  if (members_.size() >= kMembersRemembered) members_.clear();
  members_[member] = std::move(identity);
  return Ok();
}

std::optional<access::IdentityPtr> PeerAccess::IdentityOf(uint64_t member) const {
  if (member == options_.node_id) {
    if (options_.tls.empty() && options_.peer_listen.empty()) return std::nullopt;
    if (options_.tls.ForDialing().empty()) return access::Anonymous();
    const Result<std::string> pem = ReadFile("tls_cert_file", options_.tls.cert_file);
    return pem.ok() ? access::OfPem(*pem) : nullptr;
  }
  if (UsesEtcd(options_)) return std::nullopt;  // Such nodes have no peer port.
  const MutexLock lock(mutex_);
  const auto found = members_.find(member);
  return found == members_.end() ? nullptr : found->second;
}

}  // namespace assent::coordinator
