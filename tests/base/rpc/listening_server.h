// A gRPC server behind a Port, started as the programs start theirs.
#pragma once

#include <memory>
#include <utility>

#include "base/rpc/port.h"

namespace assent::rpc {

struct ListeningServer {
  std::unique_ptr<grpc::Server> server;
  std::unique_ptr<Port> port;  // Destroyed first.
};

inline Result<ListeningServer> StartListening(grpc::ServerBuilder& builder,
                                              const Listener& listener,
                                              bool bare_error_details = false) {
  auto port = Port::Open(listener, builder);
  if (!port.ok()) return port.status();
  auto server = StartServer(builder, bare_error_details);
  if (!server.ok()) return server.status();
  (*port)->Start(**server, {});
  return ListeningServer{*std::move(server), *std::move(port)};
}

}  // namespace assent::rpc
