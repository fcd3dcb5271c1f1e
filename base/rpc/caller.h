// Who calls a service: for what is put on record.
#pragma once

#include <grpcpp/server_context.h>

#include <string>

namespace assent::rpc {

struct Caller {
  // "certificate ops", or "user anna" of this machine; else where the call came from.
  std::string name;
  bool named = false;
};

// Reads /proc for a caller of this machine: not for calls that come by the thousand.
Caller CallerOf(const grpc::ServerContextBase& context);

// Whose calls share a limit: all of one certificate, or without TLS all from one address, or of
// one user at the unix socket of a Port. Cheap.
std::string ClientOf(const grpc::ServerContextBase& context);

// Where the call comes from, as gRPC writes it of the connections that it has accepted itself.
std::string PeerOf(const grpc::ServerContextBase& context);

// Metadata in which the HTTP server of this process says who calls. Believed of nobody else.
inline constexpr char kCallerKey[] = "assent-caller-bin";

}  // namespace assent::rpc
