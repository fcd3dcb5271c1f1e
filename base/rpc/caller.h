// Who calls a service: for what is put on record.
#pragma once

#include <grpcpp/server_context.h>

#include <string>

#include "base/access/connections.h"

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

// The identity for access control; never null. Also tells `connections` whose connection it is.
access::IdentityPtr IdentityOf(const grpc::ServerContextBase& context,
                               access::Connections& connections);

// Metadata that carries an identity over an in-process channel. Its value includes a secret of this
// process, and must not be sent elsewhere.
inline constexpr char kIdentityKey[] = "assent-identity-bin";
std::string ForwardedIdentity(const access::Identity& identity);

}  // namespace assent::rpc
