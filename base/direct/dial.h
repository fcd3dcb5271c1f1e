// Makes a direct connection to the very process that a gRPC channel leads to.
#pragma once

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>
#include <openssl/ssl.h>

#include <atomic>
#include <chrono>
#include <memory>
#include <string>

#include "assent/v1/direct.pb.h"
#include "base/direct/connection.h"
#include "base/status.h"

namespace assent::direct {

struct Target {
  std::string endpoint;          // That of the channel.
  std::shared_ptr<SSL_CTX> tls;  // Null: none. Not used for unix sockets.
  std::string server_name;       // What its certificate must carry. Empty: the endpoint's host.
  v1::DirectRequest request;
};

// One try.
class Dial {
 public:
  // For the offer, and as much for the connection.
  static constexpr std::chrono::seconds kPatience{3};
  static constexpr size_t kPayloadBytesMax = 64 << 20;

  // Blocks. The connection has an epoll of its own. After any error calls go on by gRPC: the server
  // is old or gone, or something on the way lets nothing else through.
  Result<std::shared_ptr<Connection>> Run(const std::shared_ptr<grpc::Channel>& channel,
                                          const Target& target);
  // From another thread: Run ends soon.
  void Cancel();

  // Of the call that asked for the offer.
  const grpc::ClientContext& context() const { return context_; }
  const grpc::Status& offer_status() const { return offer_status_; }

 private:
  Result<net::Fd> Connect(const std::string& endpoint, MonotonicTime until);
  bool GivesUp(MonotonicTime until) const;

  grpc::ClientContext context_;
  grpc::Status offer_status_;
  std::atomic<bool> cancelled_ = false;
};

// When to try again: after failures ever more seldom, since a proxy may log each. Not thread-safe.
class Tries {
 public:
  bool IsDue(MonotonicTime now) const { return now >= next_; }
  void Failed(MonotonicTime now) {
    next_ = now + pause_;
    pause_ = std::min<Duration>(2 * pause_, kPauseMax);
  }
  void Succeeded() { *this = {}; }

 private:
  static constexpr std::chrono::minutes kPauseMax{10};

  MonotonicTime next_{};
  Duration pause_ = std::chrono::seconds(1);
};

}  // namespace assent::direct
