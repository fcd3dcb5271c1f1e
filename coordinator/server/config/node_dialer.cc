#include "coordinator/server/config/node_dialer.h"

#include <grpcpp/create_channel.h>

#include "base/rpc/credentials.h"
#include "base/rpc/dial.h"

namespace assent::coordinator {

Result<DialNode> NodeDialer(const Options& options) {
  const auto credentials = rpc::ChannelCredentials(options.tls.ForDialing());
  if (!credentials.ok()) return credentials.status();
  return DialNode([credentials = *credentials,
                   name = options.coordinator_tls_name](const std::string& address) {
    grpc::ChannelArguments arguments = rpc::DialArguments(address);
    if (!name.empty()) arguments.SetSslTargetNameOverride(name);
    return grpc::CreateCustomChannel(address, credentials, arguments);
  });
}

}  // namespace assent::coordinator
