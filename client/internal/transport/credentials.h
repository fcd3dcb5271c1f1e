// A client's TLS files, which may be replaced while it runs.
#pragma once

#include <grpcpp/security/credentials.h>
#include <openssl/ssl.h>

#include <memory>
#include <utility>

#include "base/status.h"
#include "client/options.h"

namespace assent::client::internal {

// A thread-safe handle. While the files are unusable, the last usable ones stay in effect.
class Credentials {
 public:
  // INVALID_ARGUMENT: a TLS file is missing, unreadable or unusable; the message has all problems.
  static Result<Credentials> Make(const TlsOptions& tls);

  // The same object until the files change.
  std::shared_ptr<grpc::ChannelCredentials> ForGrpc() const;
  // Null without TLS, and if OpenSSL refuses files that gRPC accepts.
  std::shared_ptr<SSL_CTX> ForDirect() const;
  bool uses_tls() const;

 private:
  class Files;
  explicit Credentials(std::shared_ptr<Files> files) : files_(std::move(files)) {}

  std::shared_ptr<Files> files_;
};

}  // namespace assent::client::internal
