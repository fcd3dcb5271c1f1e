// A listening address, and the settings that all gRPC servers of Assent share.
#pragma once

#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>

#include <memory>
#include <string>

#include "base/access/connections.h"
#include "base/net/address.h"
#include "base/status.h"

namespace assent::rpc {

using net::CheckCanListen;
using net::CheckListenAddress;

struct Listener {
  std::string option;  // For messages.
  std::string address;
  std::shared_ptr<grpc::ServerCredentials> credentials;
  bool has_tls = false;
  bool also_plaintext = false;                 // With has_tls: see TlsFiles::mode.
  access::Connections* connections = nullptr;  // Null: revocation does not close connections.
};

// Starts a server that receives its connections from a Port (port.h).
// `bare_error_details`: see error_details.h.
Result<std::unique_ptr<grpc::Server>> StartServer(grpc::ServerBuilder& builder,
                                                  bool bare_error_details);

}  // namespace assent::rpc
