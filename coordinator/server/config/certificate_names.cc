#include "coordinator/server/config/certificate_names.h"

#include <utility>

#include "base/net/address.h"
#include "base/tls/names.h"
#include "coordinator/server/config/first_members.h"

namespace assent::coordinator {

NameProblems CheckCertificateNames(const Options& options) {
  const auto host_of = [](const std::string& address) {
    return net::SplitHostPort(address).value_or(net::HostPort()).host;
  };
  txlog::Member self = OnlyMember(options);
  bool listed = false;
  for (const std::string& text : options.members) {
    const Result<txlog::Member> member = ParseFirstMember(text);
    if (!member.ok() || member->id != options.node_id) continue;
    self = *member;
    listed = true;
  }
  NameProblems problems;
  if (auto problem = tls::WhyNotCovered(options.tls, listed ? "members" : "peer_address",
                                        host_of(self.peer_address))) {
    const bool verified = options.members.size() > 1 && !options.tls.ForDialing().empty();
    (verified ? problems.errors : problems.warnings).push_back(*std::move(problem));
  }
  auto problem =
      options.coordinator_tls_name.empty()
          ? tls::WhyNotCovered(options.tls, listed ? "members" : "address", host_of(self.address))
          : tls::WhyNotCovered(options.tls, "coordinator_tls_name", options.coordinator_tls_name);
  if (problem) problems.warnings.push_back(*std::move(problem));
  return problems;
}

}  // namespace assent::coordinator
